import Foundation
import HostSystem
package import RecordModel

/// A reader of the config file of `render` that reports all errors, not only the first.
package struct RenderFileReader: SettingsFileReader {
  private static let keys: [String] = [
    "apiVersion", "check", "command", "commandTimeout", "initialReload", "outputs",
  ]
  /// The keys of an output that have no meaning for a directory.
  private static let fileKeys: [String] = [
    "delimiters", "format", "strings", "template", "variableCase", "variablePrefix",
    "variableSeparator",
  ]
  private static let outputKeys: [String] =
    ["allowEmpty", "directory", "file", "key", "mode", "name", "owner", "prefix"] + fileKeys

  package var diagnostics: [Diagnostic] = []
  private let path: String

  /// Reads a parsed file, and the templates that it names.
  ///
  /// - Parameter path: the file's path. Relative paths in the file are resolved against its directory.
  /// - Returns: the job, or nil if the file has an error; and all diagnostics.
  package static func read(_ value: ConfigValue, at path: String) -> (
    job: RenderJob?, diagnostics: [Diagnostic]
  ) {
    var reader: RenderFileReader = RenderFileReader(path: path)
    let job: RenderJob = reader.job(value)
    return (reader.diagnostics.hasErrors ? nil : job, reader.diagnostics.sortedByPlace())
  }

  /// Reads the content settings of an output that isn't written to disk. The entry's key is its path.
  ///
  /// - Parameter keys: the settings that are allowed.
  package static func content(of entry: ConfigValue.Member, keys: [String], at path: String) -> (
    output: RenderOutput, diagnostics: [Diagnostic]
  ) {
    var reader = RenderFileReader(path: path)
    var output = RenderOutput(path: entry.key, prefixes: [])
    for member in reader.members(entry.value, "the content") {
      if keys.contains(member.key) {
        reader.read(member, into: &output)
      } else {
        reader.unknown(member, among: keys)
      }
    }
    if (entry.value["key"] == nil) == (entry.value["prefix"] == nil) {
      reader.invalid(entry.value.span, "the content needs exactly one of 'key' and 'prefix'")
    }
    reader.readTemplate(of: entry.value, into: &output)
    return (output, reader.diagnostics)
  }

  private mutating func job(_ value: ConfigValue) -> RenderJob {
    var job: RenderJob = RenderJob(outputs: [])
    job.configPath = path
    if value["apiVersion"]?.content != .string("configsync/v1") {
      invalid(
        value["apiVersion"]?.span ?? value.span,
        "the file must begin with 'apiVersion: configsync/v1'")
    }
    for member in members(value, "the file") where member.key != "apiVersion" {
      switch member.key {
      case "check": job.commands.check = text(member.value, "check")
      case "command": job.commands.reload = text(member.value, "command")
      case "commandTimeout":
        job.commands.timeout = duration(member, from: .milliseconds(1)) ?? job.commands.timeout
      case "initialReload": job.commands.initialReload = choice(member) ?? .ifChanged
      case "outputs": job.outputs = outputs(member.value)
      default: unknown(member, among: RenderFileReader.keys)
      }
    }
    if value["outputs"] == nil { invalid(value.span, "the file has no 'outputs'") }
    if job.prefixes.count > RenderLimits.prefixes {
      invalid(value.span, "the outputs have more than \(RenderLimits.prefixes) keys and prefixes")
    }
    return job
  }

  private mutating func outputs(_ value: ConfigValue) -> [RenderOutput] {
    guard case .sequence(let entries) = value.content,
      (1...RenderLimits.outputs).contains(entries.count)
    else {
      invalid(value.span, "outputs must be a list of 1 to \(RenderLimits.outputs) outputs")
      return []
    }
    var result: [RenderOutput] = []
    for entry in entries {
      guard let output: RenderOutput = output(entry) else { continue }
      if output.name != nil, result.contains(where: { $0.name == output.name }) {
        invalid(entry["name"]?.span ?? entry.span, "another output has the same name")
      }
      result.append(output)
    }
    return result
  }

  private mutating func output(_ value: ConfigValue) -> RenderOutput? {
    let earlierCount: Int = diagnostics.count
    let fields: [ConfigValue.Member] = members(value, "an output")
    guard diagnostics.count == earlierCount else { return nil }
    var output: RenderOutput = RenderOutput(path: "", prefixes: [])
    for member in fields { read(member, into: &output) }
    for (one, other) in [("file", "directory"), ("key", "prefix")]
    where (value[one] == nil) == (value[other] == nil) {
      invalid(value.span, "an output needs exactly one of '\(one)' and '\(other)'")
    }
    if value["directory"] != nil {
      output.encoding = .directory
      for member in fields where RenderFileReader.fileKeys.contains(member.key) {
        invalid(member.keySpan, "'\(member.key)' does not apply to a directory")
      }
    } else {
      readTemplate(of: value, into: &output)
    }
    if diagnostics.count == earlierCount, let problem: String = output.encodingProblem {
      invalid(value.span, problem.replacing("--", with: ""))
    }
    return output
  }

  private mutating func read(_ member: ConfigValue.Member, into output: inout RenderOutput) {
    let value: ConfigValue = member.value
    switch member.key {
    case "file", "directory": output.path = resolvedPath(member) ?? ""
    case "template": output.templatePath = resolvedPath(member)
    case "delimiters": break
    case "key":
      output.prefixes = text(value, "key").map { [$0] } ?? []
      output.isValue = true
      if output.prefixes.contains(where: { ExactText($0).isFolder }) {
        invalid(value.span, "a key must not end with '/'", hint: "use 'prefix'")
      }
    case "prefix": output.prefixes = strings(member)
    case "strings": output.strings = strings(member)
    case "format":
      guard let name: String = text(value, "format") else { return }
      guard let encoding: RenderOutput.Encoding = RenderOutput.Encoding(format: name) else {
        return invalidChoice(member, among: RenderOutput.Encoding.formatNames)
      }
      output.encoding = encoding
    case "allowEmpty":
      guard case .boolean(let flag) = value.content else {
        return invalidChoice(member, among: ["true", "false"])
      }
      output.allowsEmpty = flag
    case "name":
      output.name = text(value, "name")?.uppercased()
      if let name: String = output.name, name.wholeMatch(of: /[A-Z][A-Z0-9_]*/) == nil {
        invalid(value.span, "name must be a letter followed by letters, digits or underscores")
      }
    case "mode", "owner": readAccess(member, into: &output.access)
    case "variablePrefix": output.naming.start = text(value, member.key) ?? ""
    case "variableCase": output.naming.letterCase = choice(member) ?? .upper
    case "variableSeparator":
      output.naming.separator = text(value, member.key) ?? "_"
      if !Variables.Naming.isValid(separator: output.naming.separator) {
        invalid(value.span, "variableSeparator must consist of letters, digits or underscores")
      }
    default: unknown(member, among: RenderFileReader.outputKeys)
    }
  }

  private mutating func readAccess(_ member: ConfigValue.Member, into access: inout FileAccess) {
    let isMode: Bool = member.key == "mode"
    var written: String?
    if case .number(let digits) = member.value.content {
      // YAML reads 0640 as 640 and 0o640 as 416, and both look like modes.
      guard !isMode else {
        return invalid(member.value.span, "mode must be quoted", hint: "write it as \"0640\"")
      }
      written = digits
    }
    guard let setting: String = written ?? text(member.value, member.key) else { return }
    do {
      let read: FileAccess = try FileAccess(
        mode: isMode ? setting : nil, owner: isMode ? nil : setting)
      access = FileAccess(
        mode: read.mode ?? access.mode, user: read.user ?? access.user,
        group: read.group ?? access.group)
    } catch {
      invalid(member.value.span, error.description)
    }
  }

  private mutating func readTemplate(of value: ConfigValue, into output: inout RenderOutput) {
    var delimiters: Template.Delimiters = .standard
    if let given: ConfigValue = value["delimiters"], let written: String = text(given, "delimiters")
    {
      guard value["template"] != nil, let pair = Template.Delimiters(written) else {
        return invalid(
          given.span, "delimiters needs a template, and two markers separated by a space",
          hint: "write it as \"<% %>\"")
      }
      delimiters = pair
    }
    guard let file: String = output.templatePath, let span: SourceSpan = value["template"]?.span
    else { return }
    guard value["format"] == nil else {
      return invalid(span, "an output can have a 'format' or a 'template', but not both")
    }
    do {
      output.encoding = .template(try Template(file: file, delimiters: delimiters))
    } catch {
      invalid(span, "\(error)")
    }
  }

  /// Returns a string or a non-empty list of strings.
  private mutating func strings(_ member: ConfigValue.Member) -> [String] {
    guard case .sequence(let entries) = member.value.content else {
      return text(member.value, member.key).map { [$0] } ?? []
    }
    if entries.isEmpty { invalid(member.value.span, "\(member.key) is empty") }
    return entries.compactMap { text($0, "an item of \(member.key)") }
  }

  private mutating func resolvedPath(_ member: ConfigValue.Member) -> String? {
    guard let written: String = text(member.value, member.key) else { return nil }
    guard !written.utf8.contains(0) else {
      invalid(member.value.span, "\(member.key) contains a NUL byte")
      return nil
    }
    guard !SecretPath.isKeyOrToken(written) else {
      invalid(
        member.value.span, "\(member.key) looks like a key or token (not shown), but must be a path"
      )
      return nil
    }
    let directory: FilePath = FilePath(path).parent
    let isComplete: Bool = written.hasPrefix("/") || directory == FilePath(".")
    return isComplete ? written : (directory / written).description
  }

  private mutating func choice<Choice: RawRepresentable<String> & CaseIterable>(
    _ member: ConfigValue.Member
  ) -> Choice? {
    if case .string(let word) = member.value.content, let found: Choice = Choice(rawValue: word) {
      return found
    }
    invalidChoice(member, among: Choice.allCases.map(\.rawValue))
    return nil
  }

  private mutating func invalidChoice(_ member: ConfigValue.Member, among words: [String]) {
    invalid(member.value.span, "\(member.key) must be one of \(words.joined(separator: ", "))")
  }
}
