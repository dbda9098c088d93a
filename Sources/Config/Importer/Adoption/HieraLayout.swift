import Compiler
import ConfigModel
import Foundation

/// Translates the hierarchy in hiera.yaml, of version 3 or 5.
enum HieraLayout {
  private static let nodeFacts: [String] = ["certname", "clientcert", "fqdn", "hostname"]

  static func adoptions(of survey: Survey) -> [Adoption] {
    survey.paths.filter { $0.fileName == "hiera.yaml" }.compactMap { adoption(at: $0, of: survey) }
  }

  private static func adoption(at path: String, of survey: Survey) -> Adoption? {
    guard let settings: ConfigValue = survey.documents(at: path).first,
      let levels = settings["hierarchy"] ?? settings[":hierarchy"]
    else { return nil }
    var adoption = Adoption(layout: "Hiera", origin: path)
    var layers: [String] = []
    var skipped: [String] = []
    for level in levels.asList {
      let datadir: ConfigValue? =
        level["datadir"] ?? settings["defaults"]?["datadir"] ?? settings[":yaml"]?[":datadir"]
      let paths: [String] =
        level.scalarText.map { [$0 + ".yaml"] } ?? (level["paths"] ?? level["path"])?.asList
        .compactMap(\.scalarText) ?? []
      guard !paths.isEmpty,
        let directory: String = directory(datadir?.scalarText ?? "data", beside: path, in: survey)
      else {
        skipped.append(level["name"]?.scalarText ?? level.scalarText ?? "a level without a name")
        continue
      }
      layers += paths.map {
        (directory + "/" + $0).normalizedPath.replacing(/%\{(?:::)?([\w.:]+)\}/) {
          "{\($0.1.replacing("::", with: "."))}"
        }
      }
    }
    layers.removeAll { !$0.contains("{") && !survey.has($0) }
    guard !layers.isEmpty else { return nil }
    adoption.note(
      "levels that are outside the repository, or have no plain paths", listing: skipped)
    adoption.note(
      "merge_behavior is not applied",
      listing: [settings[":merge_behavior"]?.scalarText].compactMap(\.self))
    compose(layers, in: &adoption, survey)
    return adoption
  }

  /// - Parameter hierarchy: the templates, the highest first.
  private static func compose(_ hierarchy: [String], in adoption: inout Adoption, _ survey: Survey)
  {
    var layers: [String] = hierarchy
    let facts: [String] = layers.flatMap { $0.matches(of: /\{([\w.]+)\}/).map { String($0.1) } }
    let node: String? = facts.first { nodeFacts.contains(where: $0.hasSuffix) } ?? facts.first
    let aliases: [String] = Set(facts).filter {
      $0 != node && nodeFacts.contains(where: $0.hasSuffix)
        && $0.hasSuffix("hostname") == node?.hasSuffix("hostname")
    }.sorted()
    for alias in aliases {
      layers = layers.map { $0.replacing("{\(alias)}", with: "{\(node ?? alias)}") }
    }
    adoption.note("facts that are assumed to equal \(node ?? "")", listing: aliases)
    let others: [String] = Set(facts).subtracting(aliases).filter { $0 != node }.sorted()
    adoption.entries = [
      Adoption.Entry(
        key: node.map { "{\($0)}" } ?? "common", files: layers.reversed(), merge: "hiera")
    ]
    if survey.paths.contains(where: { $0.hasSuffix(".eyaml") }) {
      adoption.rules = layers.filter { $0.hasSuffix(".eyaml") }.map {
        Adoption.rule(for: $0.replacing(/\{[\w.]+\}/, with: "*"), "syntax: yaml")
      }
    }
    adoption.notes.append(
      "'%{...}' is published as it is written, which 'interpolation: literal' declares, and lookup_options are not applied. To list each use of '%{...}', remove that line, and run 'configsync validate'"
    )
    if let node, !others.isEmpty {
      let row: String = ([node] + others).map { "\($0): NAME" }.joined(separator: ", ")
      adoption.notes.append(
        "the repository doesn't have the nodes' facts, so layers that need one are skipped. List the nodes under 'for': [{\(row)}]"
      )
    }
  }

  /// Returns the data directory in the repository. An absolute one names the checkout on the Puppet server.
  private static func directory(_ datadir: String, beside settings: String, in survey: Survey)
    -> String?
  {
    let path: String =
      (settings.directoryPart
      + (datadir.hasPrefix("/") ? datadir.normalizedPath.fileName : datadir)).normalizedPath
    return path.isEmpty || survey.tree.hasFiles(below: path + "/") ? path : nil
  }
}
