import ConfigModel
import Foundation
import HostSystem

/// A reader of the contexts file. Unknown keys are warnings, since versions share the file.
struct ContextReader: SettingsFileReader {
  var diagnostics: [Diagnostic]
  let path: String

  var warnings: [String] { diagnostics.filter { $0.code == .configUnknownKey }.map(line) }

  func throwFirstError() throws(FileProblem) {
    let errors: [Diagnostic] = diagnostics.filter {
      $0.code != .configUnknownKey && $0.severity == .error
    }
    if let first: Diagnostic = errors.first { throw FileProblem(line(first)) }
  }

  /// Checks everything except the contexts themselves.
  mutating func checkFile(_ value: ConfigValue) {
    // A mistaken path must not let an edit rewrite another YAML file.
    guard value["apiVersion"]?.content == .string("configsync/v1") else {
      return invalid(value.span, "a contexts file must begin with 'apiVersion: configsync/v1'")
    }
    if let current: ConfigValue = value["current"], current.content != .null,
      current.content != .string("")
    {
      _ = text(current, "current")
    }
    if let contexts: ConfigValue = value["contexts"], contexts.content != .null {
      _ = members(contexts, "contexts")
    }
  }

  mutating func context(_ value: ConfigValue, in file: ConfigValue) -> ClusterContext {
    for member in members(file, "the file") where !ContextFile.keys.contains(member.key) {
      unknown(member, among: ContextFile.keys)
    }
    var context: ClusterContext = ClusterContext(endpoints: [])
    for member in members(value, "a context") { read(member, into: &context) }
    if let problem: String = context.problem { invalid(value.span, problem) }
    return context
  }

  private mutating func read(_ member: ConfigValue.Member, into context: inout ClusterContext) {
    if let file = ClusterContext.fileFields.first(where: { $0.key == member.key }) {
      context[keyPath: file.field] = resolvedPath(member)
      return
    }
    switch (member.key, member.value.content) {
    case ("endpoints", .string(let list)): context.endpoints = list.commaSeparated
    case ("endpoints", _):
      context.endpoints = items(member.value, "endpoints").compactMap { text($0, "an endpoint") }
    case ("group", _): context.group = text(member.value, "group") ?? ""
    case ("user", _): context.user = text(member.value, "user") ?? ""
    case ("insecureSkipTlsVerify", .boolean(let flag)): context.insecureSkipTlsVerify = flag
    case ("insecureSkipTlsVerify", _):
      invalid(member.value.span, "insecureSkipTlsVerify must be true or false")
    case ("password", _), ("token", _):
      invalid(member.keySpan, "a context can't store a secret", hint: "use '\(member.key)File'")
    default: unknown(member, among: ClusterContext.keys)
    }
  }

  private mutating func resolvedPath(_ member: ConfigValue.Member) -> String {
    guard let written: String = text(member.value, member.key) else { return "" }
    guard !SecretPath.looksLikeSecret(written) || FileStatus(path: resolved(written)) != nil else {
      invalid(
        member.value.span, "\(member.key) must be a path, but looks like a secret (not shown)")
      return ""
    }
    return resolved(written)
  }

  private func resolved(_ written: String) -> String {
    if written.hasPrefix("/") { return written }
    if written.hasPrefix("~/"), let home: String = ProcessInfo.processInfo.environment["HOME"] {
      return home + written.dropFirst()
    }
    return URL(fileURLWithPath: path).resolvingSymlinksInPath().deletingLastPathComponent()
      .appendingPathComponent(written).path
  }

  private func line(_ diagnostic: Diagnostic) -> String {
    "\(path):\(diagnostic.span.start.line): \(diagnostic.message)"
      + (diagnostic.hint.map { "; \($0)" } ?? "")
  }
}
