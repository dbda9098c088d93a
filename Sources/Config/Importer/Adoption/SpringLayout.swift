import Compiler
import ConfigModel
import Foundation

/// Recognizes the repository of a Spring Cloud Config server.
enum SpringLayout {
  /// In the order of rising precedence.
  private static let extensions: [String] = [".yaml", ".yml", ".properties"]

  /// Returns one adoption for each directory with Spring's files, unless it is a service's directory within another.
  static func adoptions(of survey: Survey) -> [Adoption] {
    let all: [String] = survey.paths.filter { extensions.contains($0.fileExtension) }
    let signs: [String] = all.filter { path in
      ConfigPath.stem(of: path.fileName) == "application"
        && survey.text(at: path, mentioning: "apiVersion:") == nil
        || survey.text(at: path, mentioning: "spring").map { ("\n" + $0).contains("\nspring") }
          == true
    }
    var roots: [(directory: String, origin: String)] = []
    for sign in signs.sorted(by: { ($0.count { $0 == "/" }, $0) < ($1.count { $0 == "/" }, $1) })
    where !roots.contains(where: { isLayer(sign, under: $0.directory) }) {
      let parent: String = String(sign.directoryPart.dropLast()).directoryPart
      let hasSiblings: Bool =
        !sign.directoryPart.isEmpty
        && signs.contains { $0.directoryPart != sign.directoryPart && isLayer($0, under: parent) }
      roots.append((hasSiblings ? parent : sign.directoryPart, sign))
    }
    return roots.map { adoption(in: $0.directory, shownBy: $0.origin, among: all, of: survey) }
  }

  private static func isLayer(_ path: String, under root: String) -> Bool {
    path.directoryPart == root
      || path.hasPrefix(root) && isInServiceDirectory(String(path.dropFirst(root.count)))
  }

  private static func adoption(
    in root: String, shownBy origin: String, among all: [String], of survey: Survey
  ) -> Adoption {
    let inside: [String] = all.filter { $0.hasPrefix(root) }.map {
      String($0.dropFirst(root.count))
    }
    let others: [String] = inside.filter { LayerNames.otherTools.contains(where: $0.hasPrefix) }
    let files: [String] = inside.filter {
      !others.contains($0) && (!$0.contains("/") || isInServiceDirectory($0))
    }
    let profiles: [String] = profiles(
      of: files, documents: files.filter(\.isYAMLPath).flatMap { survey.documents(at: root + $0) })
    let directories: [String] = [""] + (files.contains { $0.contains("/") } ? ["{service}/"] : [])
    let hasServices: Bool = files.contains {
      !$0.hasPrefix("application.") && !$0.hasPrefix("application-")
    }
    var layers: [String] = []
    for profile in ["", "-{profile}"] {
      for stem in directories.flatMap({
        [$0 + "application"] + (hasServices ? [$0 + "{service}"] : [])
      }) {
        layers += extensions.filter { end in files.contains { $0.hasSuffix(end) } }.map {
          stem + profile + $0
        }
      }
    }
    var adoption = Adoption(layout: "Spring Cloud Config", origin: origin)
    // With `root`, nothing would report the files outside of it.
    adoption.rules = others.map { Adoption.rule(for: root + $0, "ignore: true") }
    adoption.entries = [
      Adoption.Entry(
        key: hasServices ? "{profile}/{service}" : "{profile}/application",
        files: layers.filter { $0.contains("{") || files.contains($0) }.map { root + $0 },
        merge: "spring",
        rows: [["profile": profiles]])
    ]
    adoption.notes = [
      "check the list of profiles: a file that ends in another one is taken for a service"
    ]
    adoption.note(
      "placeholders such as ${server.port} are left for the service to resolve",
      listing: files.filter { survey.text(at: root + $0, mentioning: "${") != nil })

    return adoption
  }

  private static func isInServiceDirectory(_ name: String) -> Bool {
    let parts: [String] = ConfigPath.segments(of: name)
    return parts.count == 2
      && [parts[0], "application"].contains {
        parts[1].hasPrefix($0 + ".") || parts[1].hasPrefix($0 + "-")
      }
  }

  private static func profiles(of files: [String], documents: [ConfigValue]) -> [String] {
    let stems = Set(
      files.map { ConfigPath.stem(of: $0.fileName) }
        + files.map { String($0.directoryPart.dropLast()) } + ["application"])
    var found = Set(documents.flatMap(SpringProfiles.names))
    found.formUnion(
      LayerNames.environments.filter { profile in stems.contains { $0.hasSuffix("-" + profile) } })
    // With `order-service-dev`, `order-service` is a service, and no profile of `order`.
    let certain: Set<String> = found
    for stem in stems
    where !certain.contains(where: { stem.hasSuffix("-" + $0) || stems.contains("\(stem)-\($0)") })
      || stem.hasPrefix("application-")
    {
      if let dash = stem.indices.first(where: {
        stem[$0] == "-" && stems.contains(String(stem[..<$0]))
      }) {
        found.insert(String(stem[dash...].dropFirst()))
      }
    }
    return ["default"] + found.subtracting(["default", ""]).sorted()
  }
}
