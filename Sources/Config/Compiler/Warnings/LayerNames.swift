import ConfigModel

/// The names that people commonly give to layers, and to files that are none.
package enum LayerNames {
  package static let environments: [String] = [
    "dev", "development", "local", "test", "qa", "uat", "stage", "staging", "prod", "production",
    "docker",
  ]
  /// Names of values files that several environments use.
  package static let shared: Set<String> = [
    "base", "common", "defaults", "global", "secret", "secrets", "shared",
  ]
  /// Directories with samples or with other projects' files.
  package static let skippedDirectories: Set<String> = [
    "tests", "testdata", "fixtures", "spec", "node_modules", "vendor", "templates",
  ]
  /// The starts of file names that configure other tools.
  package static let otherTools: [String] = [
    "docker-compose", "compose.", "mkdocs.", "azure-pipelines", "bitbucket-pipelines", "gradle.",
    "sonar-project.",
  ]
  /// The starts of file names that describe a layout.
  static let manifests: [String] = [
    "Chart.", "requirements.", "helmfile", "kustomization.", "hiera.", "configsync.",
  ]

  /// Returns true if a file's own name or directory is one that Helm's or Spring's users give to layers.
  static func isTypical(_ path: String) -> Bool {
    let segments: [String] = ConfigPath.segments(of: path)
    return isSpring(path) || segments.contains { $0.lowercased().contains("values") }
      || segments.dropLast().contains(where: ["env", "envs", "environments"].contains)
  }

  static func isSpring(_ path: String) -> Bool {
    ["application", "bootstrap"].contains(firstWord(of: path))
  }

  /// Returns the letters with which a file's name starts, after the dot of a hidden one.
  static func firstWord(of path: String) -> String {
    ConfigPath(escaped: path).lastSegment.trimmingPrefix(".").prefix(while: \.isLetter).lowercased()
  }
}
