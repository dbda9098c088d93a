package import ConfigModel

/// The keys that can decrypt a SOPS file. SOPS keeps a file's data key when a value is set, so a recipient that
/// returns can read all later secrets.
package enum SOPSRecipients {
  /// Returns the paths of the SOPS files that have a recipient which an earlier tree has removed.
  package static func filesThatRegainOne(in tree: SourceTree, since old: SourceTree) -> [String] {
    let changes = tree.changes(since: old)
    // A file may have been renamed since.
    let ofDeleted = Set(changes.filter { $0.new == nil }.flatMap { all(of: $0.old) })
    return changes.filter { change in
      let recipients: Set<String> = all(of: change.new)
      let before: Set<String> = change.old == nil ? ofDeleted : all(of: change.old)
      guard before.isEmpty else { return !recipients.isSubset(of: before) }
      // For a file that was deleted, the rules for new files say who may read it.
      return rules(in: old).map { rules in !recipients.allSatisfy(rules.contains) } ?? false
    }.map(\.path)
  }

  private static func rules(in tree: SourceTree) -> String? {
    text(of: tree.file(at: ".sops.yaml"))
  }

  /// Reads the metadata of all formats. It follows the values, and is flattened in `.env` and `.ini` files.
  private static func all(of file: SourceTree.File?) -> Set<String> {
    guard let text: String = text(of: file), text.contains("ENC[AES256_GCM,"),
      let start = text.firstMatch(of: /(?m)^(?:sops:|sops_|\[sops\])|"sops"\s*:/)
    else { return [] }
    return Set(
      text[start.range.lowerBound...].matches(
        of: /(?:recipient|arn|fp|resource_id|vault_url|key_name)"?\s*[:=]\s*"?([^\s"][^"\r\n]*)/
      )
      .map { String($0.1) })
  }

  private static func text(of file: SourceTree.File?) -> String? {
    var errors: [Diagnostic] = []
    return file.flatMap { FileParser.load($0, &errors) }.map { String(decoding: $0, as: UTF8.self) }
  }
}
