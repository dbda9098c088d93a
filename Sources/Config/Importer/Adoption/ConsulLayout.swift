import Compiler
import ConfigModel
import Foundation

/// The mapping from files to keys of git2consul or gonsul.
struct ConsulLayout {

  private var adoption: Adoption
  /// The extensions of the published files; nil for all.
  private var published: Set<String>?
  /// The extensions of the files that give a key for each value.
  private var expanded: Set<String> = []
  /// The extensions that keys don't have.
  private var dropped: Set<String> = []

  /// Reads git2consul's config file, or gonsul's flags in a script or a CI job.
  static func configured(in survey: Survey) -> [Adoption] {
    var found: [Adoption] = []
    for path in survey.tree.files.map(\.path) {
      if path.hasSuffix(".json"), survey.text(at: path, mentioning: "\"repos\"") != nil,
        let repositories = survey.documents(at: path).first?["repos"]?.asList,
        let first = repositories.first, first["branches"] != nil
      {
        var layout: ConsulLayout = git2consul(first)
        if repositories.count > 1 {
          layout.adoption.notes.append("only the first repository in \(path) is mapped")
        }
        layout.adoption.origin = path
        found.append(layout.mapping(survey))
      }
    }
    let calls: [(path: String, flags: String)] = survey.tree.files.map(\.path).filter {
      ["", ".sh", ".yml", ".yaml"].contains($0.fileExtension)
    }.flatMap { path in
      gonsulCalls(in: survey.text(at: path, mentioning: "gonsul") ?? "").map { (path, $0) }
    }
    for (path, own) in Dictionary(grouping: calls, by: \.path).sorted(by: { $0.key < $1.key }) {
      var layout: ConsulLayout = gonsul(flagsIn: own[0].flags)
      layout.adoption.origin = path
      layout.adoption.note(
        "only the first call of gonsul is mapped; each other needs a source of its own",
        listing: own.dropFirst().map(\.path))
      found.append(layout.mapping(survey))
    }
    return found
  }

  /// Returns the flags of each call, which may continue over several lines.
  private static func gonsulCalls(in script: String) -> [String] {
    let code: String = script.split(whereSeparator: \.isNewline).map {
      (" " + $0).components(separatedBy: " #")[0]
    }.joined(separator: "\n")
    return code.split(separator: /\s[^\s=]*gonsul(?::\S+)?(?=\s)/).map(String.init).filter {
      $0.contains("-consul-") || $0.contains("-repo-")
    }
  }

  /// Assumes the defaults of a tool that the README mentions, or of gonsul if all files are of its kinds.
  static func guessed(from survey: Survey) -> Adoption? {
    let extensions = Set(survey.paths.map(\.fileExtension)).subtracting(["", ".md"])
    var layout: ConsulLayout = gonsul(flagsIn: "")
    if survey.text(at: "README.md", mentioning: "git2consul") != nil {
      layout = git2consul(nil)
    } else if survey.text(at: "README.md", mentioning: "gonsul") == nil,
      extensions.isSubset(of: [".json"]) || !extensions.isSubset(of: layout.published ?? [])
    {
      return nil
    }
    layout.adoption.notes.append(
      "the tool's settings are not in the repository, so its defaults are assumed: check 'root' and 'prefix'"
    )
    return layout.mapping(survey)
  }

  private static func git2consul(_ repository: ConfigValue?) -> ConsulLayout {
    func text(_ name: String) -> String? { repository?[name]?.scalarText }
    var layout = ConsulLayout(adoption: Adoption(layout: "git2consul"))
    let branches: [String] = repository?["branches"]?.asList.compactMap(\.scalarText) ?? []
    let parts: [String?] = [
      text("mountpoint"), text("ignore_repo_name") == "true" ? nil : text("name"),
      text("include_branch_name") == "false" ? nil : branches.first,
    ]
    layout.adoption.prefix = parts.compactMap(\.self).joined(separator: "/").normalizedPath
    layout.adoption.root = text("source_root")?.normalizedPath ?? ""
    if text("expand_keys") == "true" {
      layout.expanded = [".json", ".yaml", ".yml", ".properties"]
    }
    if text("ignore_file_extension") == "true" { layout.dropped = layout.expanded }
    layout.adoption.notes = [
      "unlike with git2consul, lists are published, and hidden files are not"
    ]
    layout.adoption.note(
      "each further branch needs a source of its own", listing: Array(branches.dropFirst()))
    layout.adoption.note(
      "common_properties is not applied", listing: [text("common_properties")].compactMap(\.self))
    return layout
  }

  private static func gonsul(flagsIn script: String) -> ConsulLayout {
    let flags: [String: String] = Dictionary(
      script.matches(of: /-([a-z][a-z-]+)(?:[= ]["']?([^-\s"'\\][^\s"']*))?/).map {
        (String($0.1), String($0.2 ?? "true"))
      }
    ) { first, _ in first }
    var layout = ConsulLayout(adoption: Adoption(layout: "gonsul"))
    layout.adoption.root = flags["repo-base-path"]?.normalizedPath ?? ""
    layout.adoption.prefix = flags["consul-base-path"]?.normalizedPath ?? ""
    layout.published = Set(
      (flags["input-ext"] ?? "json,txt,ini").split(separator: ",").map { ".\($0)" })
    layout.expanded = Set(
      ["json", "yaml"].filter { flags["expand-" + $0] == "true" }.map { "." + $0 })
    layout.dropped = flags["keep-ext"] == "true" ? [] : layout.published ?? []
    layout.adoption.note(
      "placeholders of secrets are not replaced; seal the values from",
      listing: [flags["secrets-file"]].compactMap(\.self))
    layout.adoption.note(
      "replace the script's variables in the settings",
      listing: [layout.adoption.root, layout.adoption.prefix].filter { $0.contains("$") })
    return layout
  }

  /// A key keeps the extension of a raw file only. Where the tool differs, the rule says so.
  private func mapping(_ survey: Survey) -> Adoption {
    var result: Adoption = adoption
    let root: String = result.root.isEmpty ? "" : result.root + "/"
    let names: [String] = survey.tree.files(below: root).map {
      String($0.path.dropFirst(root.count))
    }.filter { !("/" + $0).contains("/.") }
    let present = Set(names.map(\.fileExtension))
    // git2consul publishes every file, so a later one of another kind must find its rule.
    for end in (published?.intersection(present) ?? expanded).sorted() {

      let reading: String =
        end == ".properties" ? "syntax: properties, names: flat" : "encode: leaf"
      var settings: String = expanded.contains(end) ? reading : "encode: raw"
      if expanded.contains(end) != dropped.contains(end) {
        settings += ", extension: " + (dropped.contains(end) ? "drop" : "keep")
      }
      result.rules.append(Adoption.rule(for: "**/*" + end, settings))
    }
    if published == nil {
      result.rules.append(Adoption.rule(for: "**/*", "encode: raw, trim: true"))
    }
    result.notes.append("unlike in Consul, keys start with a slash")
    return result
  }
}
