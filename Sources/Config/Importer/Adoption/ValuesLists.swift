import Compiler
import ConfigModel
import Foundation

/// The explicit lists of values files in the manifests of Argo CD and Helmfile.
struct ValuesLists {
  private typealias Row = [String: String]

  /// A list with its name, both with placeholders.
  private struct Release {
    var manifest: String
    var name: String
    var files: [String]
    var rows: [Row] = [[:]]
    /// The branches or tags that the files come from.
    var revisions: [String] = []
  }

  /// The most combinations of a matrix generator. A larger one is reported as not mapped.
  private static let rowLimit: Int = 10_000

  private(set) var entries: [Adoption.Entry] = []
  /// The paths that the entries use.
  private(set) var files: Set<String> = []
  private(set) var unmapped: [String] = []
  private(set) var withInlineValues: [String] = []
  private(set) var remoteCharts: Set<String> = []
  private(set) var pinned: [String] = []
  private var releases: [Release] = []
  private let survey: Survey

  init(in survey: Survey) {
    self.survey = survey
    for path in survey.paths where path.isYAMLPath {
      let isHelmfile: Bool = path.fileName.hasPrefix("helmfile")
      let hasList: Bool = isHelmfile || survey.text(at: path, mentioning: "valueFiles:") != nil
      guard hasList || survey.text(at: path, mentioning: "kind: Application") != nil else {
        continue
      }
      let before: Int = releases.count
      for document in survey.documents(at: path) {
        if isHelmfile {
          readHelmfile(document, at: path)
        } else {
          readApplication(document, at: path)
        }
      }
      if hasList, releases.count == before { unmapped.append(path) }
    }
    var lists: [String: [String]] = [:]
    for release in releases.sorted(by: { $0.rows.count > $1.rows.count }) {
      add(release, to: &lists)
    }
    unmapped = Set(unmapped).sorted()
    withInlineValues = Set(withInlineValues).sorted()
  }

  /// Adds the rows whose files exist, unless their names are taken.
  private mutating func add(_ release: Release, to lists: inout [String: [String]]) {
    var entry = Adoption.Entry(key: release.name, files: release.files, merge: "helm")
    if release.rows.isEmpty { unmapped.append(release.manifest) }
    for whole in release.rows {
      let row: Row = whole.filter { name, _ in
        (release.files + [release.name]).contains { $0.contains("{\(name)}") }
      }
      let name: String = Self.expand(release.name, with: row)
      let paths: [String] = release.files.map { Self.expand($0, with: row).normalizedPath }
      guard lists[name] != paths else { continue }
      guard lists[name] == nil, !name.contains("{"), !paths.isEmpty, paths.allSatisfy(survey.has)
      else {
        unmapped.append("\(name) in \(release.manifest)")
        continue
      }
      lists[name] = paths
      files.formUnion(paths)
      if let pin: String = release.revisions.map({ Self.expand($0, with: whole) }).first(where: {
        !["", "HEAD", "main", "master", survey.branch].contains($0)
      }) {
        pinned.append("\(name) in \(release.manifest) follows '\(pin)'")
        continue
      }
      if row.isEmpty || row.values.contains(where: { $0.isEmpty || $0.contains("/") }) {
        entries.append(Adoption.Entry(key: name, files: paths, merge: "helm"))
      } else {
        entry.rows.append(row.mapValues { [$0] })
      }
    }
    entry.files = entry.files.map(\.normalizedPath)
    if !entry.rows.isEmpty { entries.append(entry) }
  }

  private mutating func readApplication(_ manifest: ConfigValue, at path: String) {
    let application: ConfigValue = manifest["spec"]?["template"] ?? manifest
    guard let name: String = application["metadata"]?["name"]?.scalarText else { return }
    let rows: [Row] = manifest["spec"]?["generators"]?.asList.flatMap(rows) ?? [[:]]
    let sources: [ConfigValue] =
      (application["spec"]?["sources"] ?? application["spec"]?["source"])?.asList ?? []
    let revisions: [String] = sources.filter { $0["chart"] == nil }.compactMap {
      $0["targetRevision"]?.scalarText
    }.map(Self.template)
    for source in sources {
      guard let helm: ConfigValue = source["helm"], let listed: ConfigValue = helm["valueFiles"]
      else {
        if source["ref"] == nil { unmapped.append("\(name) in \(path)") }
        continue
      }
      if ["values", "valuesObject", "parameters"].contains(where: { helm[$0] != nil }) {
        withInlineValues.append(path)
      }
      let chart: String? =
        source["path"]?.scalarText.map(Self.template)
        ?? localChart(named: source["chart"]?.scalarText ?? "")
      let files: [String] = listed.asList.compactMap(\.scalarText).map(Self.template).map { file in
        file.hasPrefix("$") || file.hasPrefix("/")
          ? String(file.drop { $0 != "/" }) : "\(chart ?? "")/\(file)"
      }
      releases.append(
        Release(
          manifest: path, name: Self.template(name), files: layers(files, of: chart), rows: rows,
          revisions: revisions))
    }
  }

  private mutating func readHelmfile(_ manifest: ConfigValue, at path: String) {
    let rows: [Row] =
      manifest["environments"]?.members.map { ["Environment.Name": $0.key] } ?? [[:]]
    for release in manifest["releases"]?.asList ?? [] {
      let name: String = release["name"]?.scalarText ?? "a release"
      guard let chart: String = release["chart"]?.scalarText, release["inherit"] == nil else {
        unmapped.append("\(name) in \(path)")
        continue
      }
      let values: [ConfigValue] = ["valuesTemplate", "values"].flatMap { release[$0]?.asList ?? [] }
      let files: [String] = values.compactMap(\.scalarText).filter(\.isYAMLPath).map {
        path.directoryPart + Self.template($0)
      }
      if files.count < values.count || release["set"] != nil || release["secrets"] != nil {
        withInlineValues.append(path)
      }
      let local: String = path.directoryPart + chart
      let directory: String? =
        survey.has((local + "/Chart.yaml").normalizedPath) ? local : localChart(named: chart)
      let key: String = (files.contains { $0.contains("{") } ? "{Environment.Name}/" : "") + name
      releases.append(
        Release(
          manifest: path, name: key, files: layers(files, of: directory),
          rows: key == name ? [[:]] : rows))
    }
  }

  /// Puts the chart's defaults first, unless the list starts with them.
  private func layers(_ files: [String], of chart: String?) -> [String] {
    guard let defaults: String = chart.map({ ($0 + "/values.yaml").normalizedPath }),
      defaults != files.first?.normalizedPath,
      defaults.contains("{") || survey.has(defaults)
    else { return files }
    return [defaults] + files
  }

  private mutating func localChart(named name: String) -> String? {
    remoteCharts.insert(name)
    return survey.paths.first { ("/" + $0).hasSuffix("/\(name)/Chart.yaml") }?.directoryPart
  }

  /// Returns the parameters of a list, matrix or Git files generator.
  private func rows(of generator: ConfigValue) -> [Row] {
    if let factors: ConfigValue = generator["matrix"]?["generators"] {
      return factors.asList.map(rows).reduce([[:]]) { (left: [Row], right: [Row]) -> [Row] in
        left.count * right.count > Self.rowLimit
          ? [] : left.flatMap { row in right.map { row.merging($0) { $1 } } }
      }
    }
    let patterns: [String] =
      generator["git"]?["files"]?.asList.compactMap { $0["path"]?.scalarText } ?? []
    let files: [String] = survey.paths.filter { path in
      patterns.contains { fnmatch($0, path, 0) == 0 }
    }
    return
      (generator["list"]?["elements"]?.asList ?? files.flatMap(survey.documents).flatMap(\.asList))
      .map { element in
        Row(
          element.members.compactMap { member in member.value.scalarText.map { (member.key, $0) } }
        ) { $1 }
      }
  }

  private static func template(_ text: String) -> String {
    text.replacing(/\{\{\s*\.?([\w.]+)\s*\}\}/) { "{\($0.1)}" }
  }

  private static func expand(_ template: String, with row: Row) -> String {
    template.replacing(/\{([\w.]+)\}/) { row[String($0.1)] ?? String($0.0) }
  }
}
