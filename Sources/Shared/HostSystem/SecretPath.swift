import CoreFoundation
import Foundation

/// Guards against a key or token that a user gave in place of the path of its file.
///
/// Any string can be a password, so no pattern finds every secret. A path is therefore hidden unless
/// there is evidence that it is one: the file exists, a file with almost that name exists, or the
/// name has the extension or the words of a key file. An existing directory at the start is no
/// evidence, since a relative path in a config file is resolved against that file's directory.
package enum SecretPath {
  /// Returns the noun phrase for a key or token file in a message or record: the quoted path, or,
  /// if the path may be the secret itself, its directory and the flag or setting that gave it.
  ///
  /// The function preserves `errno`.
  ///
  /// - Parameter setting: the name of the setting. If it is nil, the flag or environment variable
  ///   is looked up in this process.
  package static func display(_ path: String, setting: String? = nil) -> String {
    let savedErrno: Int32 = errno
    defer { errno = savedErrno }
    if isSafeToShow(path) { return "'\(path)'" }
    let directory: String = split(path).existing
    let place: String = directory.count > 1 ? " in '\(directory)'" : ""
    let named: String = (setting ?? origin(of: path)).map { " named by \($0)" } ?? ""
    return "the file\(place)\(named) (name not shown: it may be a secret instead of a path)"
  }

  /// Returns true if there is evidence that the string is a path and no secret.
  package static func isSafeToShow(_ path: String) -> Bool {
    let (directory, missing): (String, String) = split(path)
    if missing.isEmpty { return true }
    if looksLikeSecret(missing) { return false }
    // An absolute path whose first directory is missing was not resolved against another.
    if hasPathShape(directory == "/" ? path : missing) { return true }
    return !missing.contains("/") && hasSimilarEntry(to: missing[...], in: directory)
  }

  /// Returns true if the string itself shows that it is a path. It reads no file.
  package static func hasPathShape(_ text: String) -> Bool {
    if looksLikeSecret(text) { return false }
    let names: [Substring] = text.split(separator: "/")
    guard let last: Substring = names.last else { return true }
    if hasFileExtension(last) { return true }
    guard names.dropLast().allSatisfy(isLowercaseName) else { return false }
    return isConventionalName(last)
      || text.hasPrefix("/") && names.count > 1 && isLowercaseName(last)
  }

  /// Checks that a new file or directory would not be named after a key or token.
  package static func checkCreatable(_ path: String, setting: String? = nil) throws(FileProblem) {
    guard isKeyOrToken(path), isKeyOrToken(split(path).missing) else { return }
    throw refusalToCreate(setting: setting ?? origin(of: path))
  }

  /// Checks the path of a new key file. Unlike `checkCreatable`, it also refuses a random name.
  package static func checkCreatableKeyFile(_ path: String) throws(FileProblem) {
    guard isRecognizedSecret(path) else { return }
    throw refusalToCreate(setting: origin(of: path))
  }

  /// Returns true if the string has the marker of a known kind of key or token.
  package static func isKeyOrToken(_ text: String) -> Bool {
    keyMarkers.contains { text.contains($0) }
      || words(of: text).contains { word in
        word.count >= SecretPathLimits.tokenCharacters
          && tokenPrefixes.contains(where: word.hasPrefix)
      }
  }

  /// Returns true if the part of the path that doesn't exist has the shape of a key or token. Such a
  /// file must not be created. A plain password can't be told from a new file's name.
  package static func isRecognizedSecret(_ path: String) -> Bool {
    looksLikeSecret(split(path).missing)
  }

  /// Returns true if the string has the shape of a key or token. It reads no file.
  package static func looksLikeSecret(_ text: String) -> Bool {
    if text.unicodeScalars.contains(where: { $0 == "\n" || $0 == "\r" }) { return true }
    if isKeyOrToken(text) { return true }
    if hasFileExtension(text[...]) { return false }
    if words(of: text).contains(where: isLongHex) { return true }
    let runs: [ArraySlice<UInt8>] = Array(text.utf8).split { byte in
      CharacterClass(byte) == nil && !"+/=".utf8.contains(byte)
    }
    return runs.contains(where: isRandomBase64)
  }

  /// Returns true if the word has the form of a long flag.
  package static func isFlag(_ word: Substring) -> Bool {
    word.hasPrefix("--") && word.dropFirst(2).first?.isLetter == true && isLowercaseName(word)
  }

  /// Returns the flag or environment variable whose value is `path`; nil if there is none.
  static func origin(
    of path: String, arguments: [String], environment: [String: String]
  ) -> String? {
    for (previous, argument) in zip(arguments, arguments.dropFirst()) {
      if argument == path, isFlag(previous[...]) { return previous }
      guard argument.contains("=" + path) else { continue }
      let flag: Substring = argument.prefix { $0 != "=" }
      if isFlag(flag) { return String(flag) }
      if isFlag(previous[...]) { return previous }
    }
    let names: [String] = environment.filter { $0.value == path || $0.value.contains("=" + path) }
      .keys.sorted()
    return names.first { name in variablePrefixes.contains(where: { name.hasPrefix($0) }) }
  }

  private static func origin(of path: String) -> String? {
    origin(
      of: path, arguments: CommandLine.arguments, environment: ProcessInfo.processInfo.environment)
  }

  private static func refusalToCreate(setting: String?) -> FileProblem {
    FileProblem(
      "\(setting ?? "the path") looks like a key or token (not shown), but must be the path of a "
        + "file or directory to write. Nothing was created")
  }

  /// Splits a path after its longest prefix that exists.
  private static func split(_ path: String) -> (existing: String, missing: String) {
    if !path.utf8.contains(0), FileStatus(path: path) != nil { return (path, "") }
    var end: String.Index = path.startIndex
    while let slash: String.Index = path[end...].firstIndex(of: "/") {
      let prefix: String = String(path[...slash])
      guard !prefix.utf8.contains(0), FileStatus(resolving: prefix) != nil else { break }
      end = path.index(after: slash)
    }
    return (String(path[..<end]), String(path[end...]))
  }

  private static func hasFileExtension(_ name: Substring) -> Bool {
    guard let dot: Substring.Index = name.lastIndex(of: ".") else { return false }
    return extensions.contains(name[dot...].dropFirst().lowercased())
  }

  private static func isLowercaseName(_ name: Substring) -> Bool {
    name.utf8.allSatisfy { byte in
      [.lowercase, .digit].contains(CharacterClass(byte)) || "-_.~".utf8.contains(byte)
    }
  }

  private static func isConventionalName(_ name: Substring) -> Bool {
    name.split(whereSeparator: { "-_.".contains($0) }).allSatisfy { word in
      conventionalWords.contains(String(word))
    }
  }

  /// Returns true if the directory has an entry that differs from `name` by one typing mistake.
  private static func hasSimilarEntry(to name: Substring, in directory: String) -> Bool {
    guard name.count >= SecretPathLimits.similarNameCharacters,
      let entries: [String] = try? FileManager.default.contentsOfDirectory(
        atPath: directory.isEmpty ? "." : directory)
    else { return false }
    return entries.contains { entry in
      let head: Int = zip(entry, name).prefix { $0 == $1 }.count
      let tails = zip(entry.dropFirst(head).reversed(), name.dropFirst(head).reversed())
      let tail: Int = tails.prefix { $0 == $1 }.count
      return max(entry.count, name.count) - head - tail <= SecretPathLimits.mistypedCharacters
    }
  }

  private static func words(of text: String) -> [Substring] {
    text.split { "/ =:,\"'".contains($0) }
  }

  private static func isLongHex(_ word: Substring) -> Bool {
    word.count >= SecretPathLimits.hexCharacters && word.allSatisfy(\.isHexDigit)
  }

  /// Random base64 changes between uppercase, lowercase and digits at about six of ten characters,
  /// and a name in camel case at about three.
  private static func isRandomBase64(_ run: ArraySlice<UInt8>) -> Bool {
    guard run.count >= SecretPathLimits.tokenCharacters else { return false }
    if run.last == UInt8(ascii: "=") { return true }
    let classes: [CharacterClass] = run.compactMap(CharacterClass.init)
    let changes: Int = zip(classes, classes.dropFirst()).count { $0 != $1 }
    return classes.contains(.uppercase) && changes * 10 >= run.count * 4
  }

  private enum CharacterClass {
    case lowercase, uppercase, digit

    init?(_ byte: UInt8) {
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"): self = .lowercase
      case UInt8(ascii: "A")...UInt8(ascii: "Z"): self = .uppercase
      case UInt8(ascii: "0")...UInt8(ascii: "9"): self = .digit
      default: return nil
      }
    }
  }

  private static let keyMarkers: [String] = [
    "-----BEGIN", "PRIVATE KEY-----", "SECRET-KEY-1", "SECRET-KEY-PQ-1", "AGE-PLUGIN-", "{\"",
  ]
  private static let tokenPrefixes: [String] = [
    "hvs.", "hvb.", "hvr.", "ghp_", "gho_", "ghs_", "ghu_", "ghr_", "github_pat_", "glpat-",
    "gldt-", "xoxb-", "xoxp-", "whsec_", "eyJ",
  ]
  private static let variablePrefixes: [String] = [
    "CONFIGSYNC_", "ETCD_", "ETCDCTL_", "SOPS_", "VAULT_", "AWS_", "SSL_",
  ]
  private static let extensions: Set<String> = [
    "age", "agekey", "asc", "bin", "cer", "cert", "conf", "crl", "crt", "db", "der", "env", "gpg",
    "ini", "json", "jsonl", "jwk", "jwks", "jwt", "key", "keys", "log", "p12", "pem", "pfx", "pub",
    "toml", "txt", "yaml", "yml",
  ]
  /// Words of conventional file names, such as `vault-token` and `id_ed25519`.
  private static let conventionalWords: Set<String> = [
    "access", "age", "allowed", "api", "aws", "ca", "cache", "cert", "client", "config",
    "credentials", "db", "deploy", "ecdsa", "ed25519", "file", "git", "github", "gitlab", "hosts",
    "id", "key", "keys", "known", "master", "missing", "no", "none", "nonexistent", "nowhere",
    "oidc", "password", "role", "rsa", "secret", "signers", "ssh", "such", "tls", "token", "vault",
    "webhook",
  ]
}

/// Thresholds by which `SecretPath` tells paths from secrets.
private enum SecretPathLimits {
  /// A shorter string isn't recognized as a token.
  static let tokenCharacters: Int = 20
  /// A shorter string of hexadecimal digits isn't recognized as a token.
  static let hexCharacters: Int = 32
  /// A shorter name isn't compared with the entries of its directory.
  static let similarNameCharacters: Int = 5
  /// A name that differs from an entry in more adjacent characters isn't a misspelling of it.
  static let mistypedCharacters: Int = 2
}
