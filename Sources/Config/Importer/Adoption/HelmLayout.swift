import Compiler
import ConfigModel
import Foundation

/// Recognizes Helm's values files: by the lists in manifests, or else by their names beside a chart.
enum HelmLayout {
  /// The text before and after the environment, in the path from a chart to its overrides.
  private static let shapes: [(before: String, after: String)] =
    [
      ("values-", ""), ("values.", ""), ("values_", ""), ("", "-values"), ("", ".values"),
    ]
    + ["values/", "env/", "envs/", "environments/"].flatMap {
      [($0 + "values-", ""), ($0, "/values"), ($0, "")]
    } + [("", "/values")]

  static func adoption(of survey: Survey) -> Adoption? {
    var adoption = Adoption(layout: "Helm")
    let listed = ValuesLists(in: survey)
    adoption.entries = listed.entries
    var mapped: Set<String> = listed.files
    var charts: [(directory: String, templates: Set<String>)] = []
    for directory in Set(
      survey.paths.filter { ["Chart.yaml", "values.yaml"].contains($0.fileName) }.map(
        \.directoryPart)
    ).sorted() {
      let found: [String: String] = overrides(of: directory, in: survey)
      guard !found.isEmpty, mapped.isDisjoint(with: found.keys) else { continue }
      charts.append((directory, Set(found.values)))
      mapped.formUnion(Array(found.keys) + [directory + "values.yaml"])
    }
    var taken: Set<String> = []
    let families = Dictionary(grouping: charts) {
      $0.directory.isEmpty ? "." : String($0.directory.dropLast()).directoryPart
    }
    for (parent, family) in families.sorted(by: {
      ($1.value.count, $0.key) < ($0.value.count, $1.key)
    }) {
      let names: [String] = family.map {
        $0.directory.isEmpty
          ? survey.documents(at: "Chart.yaml").first?["name"]?.scalarText ?? "values"
          : String($0.directory.dropLast()).fileName
      }
      let key: String = "{env}/" + (taken.isDisjoint(with: names) || parent == "." ? "" : parent)
      taken.formUnion(names)
      let isGeneral: Bool = listed.entries.isEmpty && (family.count > 1 || parent.hasSuffix("/"))
      for (name, chart) in isGeneral
        ? [("{app}", (directory: parent + "{app}/", templates: Set(family.flatMap(\.templates))))]
        : Array(zip(names, family))
      {
        let defaults: [String] =
          isGeneral || survey.has(chart.directory + "values.yaml") ? ["values.yaml"] : []
        adoption.entries.append(
          Adoption.Entry(
            key: key + name,
            files: (defaults + chart.templates.sorted()).map { chart.directory + $0 }, merge: "helm"
          ))
      }
    }
    guard !adoption.entries.isEmpty else { return nil }
    noteGaps(in: &adoption, listed, mapped: mapped, survey)
    return adoption
  }

  private static func noteGaps(
    in adoption: inout Adoption, _ listed: ValuesLists, mapped: Set<String>, _ survey: Survey
  ) {
    adoption.note(
      "releases that are not mapped, since their files are unknown or their name is taken",
      listing: listed.unmapped)
    adoption.note("inline values and parameters are not merged", listing: listed.withInlineValues)
    adoption.note(
      "the defaults of remote charts are missing, or come from the local chart of the same name",
      listing: listed.remoteCharts.sorted())
    adoption.note(
      "the defaults of subcharts are not merged",
      listing: survey.paths.filter { path in
        path.fileName == "Chart.yaml" && mapped.contains(path.directoryPart + "values.yaml")
          && (survey.documents(at: path).first?["dependencies"] != nil
            || survey.tree.hasFiles(below: path.directoryPart + "charts/"))
      })
    adoption.note(
      "values files that belong to no environment",
      listing: survey.tree.files.map(\.path).filter {
        $0.isYAMLPath && $0.fileName.contains("values") && !mapped.contains($0)
      })
  }

  /// Returns the template of each override of a chart, by the override's path.
  private static func overrides(of directory: String, in survey: Survey) -> [String: String] {
    var found: [String: String] = [:]
    for path in survey.tree.files(below: directory).map(\.path) where path.isYAMLPath {
      let stem: Substring = path.dropFirst(directory.count).dropLast(path.fileExtension.count)
      guard path.directoryPart == directory || !survey.has(path.directoryPart + "Chart.yaml") else {
        continue
      }
      let shape = shapes.first { before, after in
        let name: Substring = stem.dropFirst(before.count).dropLast(after.count)
        return stem.hasPrefix(before) && stem.hasSuffix(after) && !name.contains("/")
          && !["", "schema", "ci", "tests"].contains(name)
      }
      found[path] = shape.map { $0.before + "{env}" + $0.after + path.fileExtension }
    }
    return found
  }
}
