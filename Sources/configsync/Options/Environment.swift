import ArgumentParser
import Foundation
import Synchronization

/// Foundation copies the environment on each access, and the parser creates each flag many times.
private let processEnvironment: [String: String] = ProcessInfo.processInfo.environment

/// Returns the value of the variable `CONFIGSYNC_<name>`, the default of a flag.
func environment(_ name: String) -> String? {
  EnvironmentNames.note(name)
  return (HostEnvironment.variables ?? processEnvironment)["CONFIGSYNC_" + name]
}

/// The environment of another machine, which replaces this process's while its flags are validated.
enum HostEnvironment {
  @TaskLocal static var variables: [String: String]?
}

/// The names of the variables that were read as defaults of flags, for help texts.
enum EnvironmentNames {
  private static let names = Mutex<Set<String>>([])

  fileprivate static func note(_ name: String) { _ = names.withLock { $0.insert(name) } }
  static var all: [String] { names.withLock { $0.sorted() } }
  static func wasRead(_ name: String) -> Bool { names.withLock { $0.contains(name) } }
}

/// Returns the variable as a `Value`, or `standard` if the variable is unset. An invalid value is
/// recorded in `EnvironmentProblems`.
func environment<Value: LosslessStringConvertible>(_ name: String, _ standard: Value) -> Value {
  guard let text = environment(name) else { return standard }
  if let value = Value(text) { return value }
  EnvironmentProblems.add(name, "'\(printableLine(text))' is not a number")
  return standard
}

/// Returns the variable as a port, or `standard` if the value is a URL. For a Service named
/// `configsync`, Kubernetes sets `CONFIGSYNC_PORT` to a URL like `tcp://10.0.0.1:2379`.
func environmentPort(_ name: String, _ standard: Int) -> Int {
  environment(name)?.contains("://") == true ? standard : environment(name, standard)
}

/// Returns true if the variable is `true`. A value other than that or `false` is recorded in `EnvironmentProblems`.
func environmentSwitch(_ name: String) -> Bool {
  enum Choice: String, CaseIterable { case `true`, `false` }
  return environmentChoice(name, Choice.false) == .true
}

/// Returns the case that the variable names, or `standard` if the variable is unset. An invalid
/// value is recorded in `EnvironmentProblems`.
func environmentChoice<Value: RawRepresentable & CaseIterable>(
  _ name: String, _ standard: Value
) -> Value where Value.RawValue == String {
  guard let text = environment(name) else { return standard }
  if let value = Value(rawValue: text) { return value }
  let words = Value.allCases.map(\.rawValue).joined(separator: ", ")
  EnvironmentProblems.add(name, "'\(printableLine(text))' is not one of \(words)")
  return standard
}

/// Throws if a variable is set that this command doesn't read, and that must not be ignored silently.
func refuseEnvironment(_ name: String, instead advice: String) throws {
  guard environment(name)?.isEmpty == false else { return }
  throw ValidationError("this command doesn't read CONFIGSYNC_\(name): unset it, and \(advice)")
}

/// Invalid `CONFIGSYNC_…` variables. They are read while flags get their defaults, where nothing
/// can be thrown, so they are recorded here and `check` throws.
enum EnvironmentProblems {
  private static let found = Mutex<[String]>([])

  fileprivate static func add(_ name: String, _ problem: String) {
    found.withLock { $0.append("CONFIGSYNC_\(name): \(problem)") }
  }

  /// Checks that no variable was invalid.
  ///
  /// - Throws: `CommandFailure` for the first invalid variable, even if its flag is given.
  static func check() throws {
    if let first = found.withLock({ $0.first }) { throw CommandFailure(.unknown, first) }
  }
}

extension String {
  /// Items of a comma-separated list, without spaces around them; empty for an empty string.
  var commaSeparated: [String] {
    split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }
  }
}
