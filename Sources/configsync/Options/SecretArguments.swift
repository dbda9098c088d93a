import Foundation
import HostSystem

/// Guards against keys and tokens that were given on the command line in place of a path.
struct SecretArguments {
  /// The endings of the flags that name a file with keys, tokens or certificates.
  private static let keyFileEndings: [String] = [
    "-file", "-key", "cert", "-config", "-signers", "-known-hosts", "-auth-token", "-crl", "-out",
  ]
  /// The flags that name a file or directory to be written.
  private static let writtenFlags: [String] = [
    "audit-log", "cache-dir", "cache-file", "crl", "data-dir", "dir", "env-file", "mirror-dir",
    "out", "out-dir", "recovery-out",
  ]
  /// A shorter part of a secret would match the words of a message.
  private static let shortestFragment: Int = 4

  /// Each word that is no flag, with the last flag before it. An unquoted key is several words.
  private let values: [(flag: String?, text: String)]

  init(_ arguments: [String]) {
    var flag: String?
    var values: [(flag: String?, text: String)] = []
    for argument in arguments.prefix(while: { $0 != "--" }) {
      let name: Substring = argument.prefix { $0 != "=" }
      guard SecretPath.isFlag(name) else {
        values.append((flag, argument))
        continue
      }
      flag = String(name)
      if name.endIndex < argument.endIndex {
        values.append((flag, String(argument[name.endIndex...].dropFirst())))
      }
    }
    self.values = values
  }

  /// Returns a message of the argument parser, or a replacement if it quotes a possible secret.
  func usageError(_ message: String) -> String {
    let firstLine: Substring = message.prefix(
      upTo: message.firstRange(of: "\nUsage:")?.lowerBound ?? message.endIndex)
    for (flag, text) in values {
      let isKeyFile: Bool = SecretArguments.keyFileEndings.contains { flag?.hasSuffix($0) == true }
      let isSecret: Bool = SecretPath.isKeyOrToken(text)
      guard isSecret || isKeyFile && !SecretPath.isSafeToShow(text) else { continue }
      let isQuoted: Bool = text.split { $0.isWhitespace || $0 == "=" }.contains { fragment in
        fragment.count >= SecretArguments.shortestFragment && firstLine.contains("'\(fragment)")
      }
      // The parser takes a PEM block for a flag, and misses the value.
      guard isQuoted || isSecret && text.hasPrefix("-") else { continue }
      let place: String = flag.map { " after \($0)" } ?? ""
      return "Error: unexpected argument\(place) (not shown: it may be a secret). Keys and tokens "
        + "are read from files: pass the file's path, not its content."
        + message[firstLine.endIndex...]
    }
    return message
  }

  /// Checks that no file or directory would be named after a key or token.
  ///
  /// - Parameter environment: returns the environment variable of a flag if the command reads it.
  func checkWrittenPaths(environment: (String) -> String?) throws {
    for name in SecretArguments.writtenFlags {
      let variable: String = name.uppercased().replacing("-", with: "_")
      let given: String? = values.first { $0.flag == "--" + name }?.text
      guard let path: String = given ?? environment(variable) else { continue }
      try SecretPath.checkCreatable(
        path, setting: given == nil ? "CONFIGSYNC_" + variable : "--" + name)
    }
  }
}
