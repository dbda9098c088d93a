import Foundation
import TestSupport

/// A copy of the test runner in a temporary directory, with tests and scenarios of its own.
struct RunnerProject {
  typealias Outcome = (status: Int32, output: String)

  static let testName: String = "ShopTests.CartTests/checksOut(items:)"
  static let runEnded: String = #"{"kind":"event","payload":{"kind":"runEnded"}}"#

  private let directory: TemporaryFolder

  var path: String { directory.path }

  init() throws {
    directory = try TemporaryFolder()
    for file in ["Scripts", "Tests/CLITests/scenario.sh"] { try copy(file) }
    try write("", to: "Tests/allowed-skips.txt")
    // Every scenario starts by generating keys.
    try write("#!/bin/sh\necho wrote\n", to: "products/configsync")
    try setTestProgram("exit 69")
  }

  /// Returns the record that declares a test function.
  static func declaration(of name: String = testName, isParameterized: Bool = false) -> String {
    let fields: String = #""id":"\#(name)/Tests.swift:3:4","isParameterized":\#(isParameterized)"#
    return #"{"kind":"test","payload":{"kind":"function",\#(fields)}}"#
  }

  /// Returns the record of an event of a test function.
  static func event(_ kind: String, of name: String = testName, at seconds: Int = 0) -> String {
    let fields: String = #""testID":"\#(name)/Tests.swift:3:4","instant":{"absolute":\#(seconds)}"#
    return #"{"kind":"event","payload":{"kind":"\#(kind)",\#(fields),"messages":[]}}"#
  }

  /// Copies a file or directory of this repository to the same place in the project.
  func copy(_ file: String) throws {
    try makeParent(of: file)
    _ = try execute("cp", ["-r", "\(repository.path)/\(file)", "\(path)/\(file)"])
  }

  /// Writes an executable file. A child does that, since a file that this process has open can't be executed.
  func write(_ text: String, to file: String) throws {
    try makeParent(of: file)
    _ = try execute("install", ["/dev/stdin", "\(path)/\(file)"], input: text)
  }

  /// Replaces the program of the Swift tests with shell commands. `$EVENTS` is its event stream.
  func setTestProgram(_ commands: String) throws {
    let script: String = "#!/bin/sh\nEVENTS=.build/test-events.jsonl\n\(commands)\n"
    try write(script, to: "products/configsyncPackageTests.xctest")
  }

  /// Replaces the program of the Swift tests with one that reports some events, and then runs `ending`.
  func setTestProgram(reporting events: [String], ending: String = "exit 0") throws {
    try write(events.map { $0 + "\n" }.joined(), to: "events")
    try setTestProgram("cat events >$EVENTS\n\(ending)")
  }

  /// Adds a scenario that runs some commands after the usual preparation.
  func addScenario(
    _ name: String, header: String = "# tier: quick\n# needs: none", commands: String = ":"
  ) throws {
    let script: String =
      "#!/usr/bin/env bash\n\(header)\n. \"${0%/*}/../scenario.sh\"\n\(commands)\n"
    try write(script, to: "Tests/CLITests/\(name).sh")
  }

  /// Runs `Scripts/test.py`, unaffected by the settings of the run that this test is part of.
  func run(_ arguments: [String], inCI: Bool = false) throws -> Outcome {
    let settings: [String: String] = [
      "CI": inCI ? "true" : "", "ONLY": "", "TESTED_PROGRAM": "", "FORMER": "", "TMPDIR": path,
    ]
    return try execute(
      path + "/Scripts/test.py", arguments + ["--products", path + "/products"],
      environment: settings)
  }

  private func makeParent(of file: String) throws {
    let parent: URL = URL(fileURLWithPath: "\(path)/\(file)").deletingLastPathComponent()
    try FileManager.default.createDirectory(at: parent, withIntermediateDirectories: true)
  }
}
