import ConfigSyncClient
import RecordModel

/// The ways to write a value in a file of variables.
enum EnvQuoting {
  private typealias Scalars = [Unicode.Scalar]

  /// Returns a value for a shell. Where it can, it uses quotes that Docker Compose reads alike.
  static func shell(_ value: String) -> String {
    let scalars: Scalars = Array(value.unicodeScalars)
    guard scalars.contains("'"), !scalars.contains("`") else { return Quoting.shell(value) }
    let escaped: [String] = scalars.map {
      "\"\\$".unicodeScalars.contains($0) ? "\\\($0)" : "\($0)"
    }
    return "\"" + escaped.joined() + "\""
  }

  /// Returns a value that python-dotenv, Node and Docker Compose all read back. They have no escape in common, so it
  /// is written as it is: in single quotes, in double quotes or bare.
  ///
  /// - Throws: `ConfigRejection` if one of them would read another value in each of these ways.
  static func dotenv(_ value: String, of key: String) throws(ConfigRejection) -> String {
    func rejection(_ reason: String) -> ConfigRejection {
      ConfigRejection("dotenv can't represent \(reason): use the format json, or exec", key: key)
    }
    let scalars: Scalars = Array(value.unicodeScalars)
    let pairs: some Sequence<(Unicode.Scalar, Unicode.Scalar)> = zip(scalars, scalars.dropFirst())
    guard !scalars.contains("\r") else {
      throw rejection("a carriage return, which Node and python-dotenv drop")
    }
    if let start: Int = scalars.indices.dropLast().first(where: {
      scalars[$0] == "$" && scalars[$0 + 1] == "{"
    }), scalars[start...].contains("}") {
      throw rejection("'${…}', which python-dotenv expands even in single quotes")
    }
    if !scalars.contains("'"), scalars.last != "\\", !pairs.contains(where: { $0 == ("\\", "\\") })
    {
      return "'" + value + "'"
    }
    guard !pairs.contains(where: { $0 == "$" && startsVariable($1) }) else {
      throw rejection("'$' beside an apostrophe or backslashes, which Compose would expand")
    }
    if !scalars.contains("\""), !scalars.contains("\\") { return "\"" + value + "\"" }
    guard canBeBare(scalars) else {
      throw rejection("this mix of quotes and backslashes, which its readers unescape differently")
    }
    return value
  }

  private static func startsVariable(_ scalar: Unicode.Scalar) -> Bool {
    "{$_".unicodeScalars.contains(scalar) || (scalar.isASCII && scalar.properties.isAlphabetic)
  }

  private static func canBeBare(_ scalars: Scalars) -> Bool {
    guard let first: Unicode.Scalar = scalars.first, let last: Unicode.Scalar = scalars.last else {
      return true
    }
    let isTrimmed: Bool = [first, last].allSatisfy {
      $0 > " " && $0 != "\u{feff}" && !$0.properties.isWhitespace
    }
    // In a repository's own .env files, a bare `\$` is an escape.
    guard !scalars.contains(["\\", "$"] as Scalars) else { return false }
    return isTrimmed && !"'\"`".unicodeScalars.contains(first) && !scalars.contains("\n")
      && !scalars.contains("#")
  }
}
