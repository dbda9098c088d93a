import HostSystem

extension PrivateFile {
  /// Returns a token that is sent in an HTTP header, without the white space around it.
  static func headerValue(in path: String) throws(KeyServiceError) -> String {
    let value: String = try word(in: path)
    guard value.utf8.allSatisfy({ (0x20...0x7e).contains($0) }) else {
      throw KeyServiceError(
        "\(SecretPath.display(path)) must contain only a token, on a single line of ASCII")
    }
    return value
  }
}
