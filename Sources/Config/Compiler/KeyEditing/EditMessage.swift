import ConfigModel

/// The author's part of an edit's commit message.
package struct EditMessage: Hashable, Sendable {
  /// Replaces the generated title. Further lines become the start of the body.
  package var title: String?
  package var reason: String?
  /// True if the author consents to deletions beyond the limits, and to the loss of layers.
  package var allowsPrune: Bool = false

  package init(title: String? = nil, reason: String? = nil) {
    self.title = title
    self.reason = reason
  }
}

extension KeyEdit {
  private static let listedKeys: Int = 100

  /// Returns the commit message. It has no values, since people who may not read the keys can see it.
  package func message(with own: EditMessage) -> String {
    let changed: [String] = diff.changes.map { oneLine($0.key.text) }
    let named: [String] = keys.map { oneLine($0.text) }
    let others: [String] = changed.filter { key in
      !keys.contains { $0.overlaps(ConfigPath(key: key)) }
    }
    let lines: [Substring] =
      own.title?.drop(while: \.isWhitespace).split(maxSplits: 1, whereSeparator: \.isNewline) ?? []
    // The name of a key must not give a consent, as `[allow-prune]` in a title does.
    let names: String = shortList(of: request.scope == .shared ? named + others : named, limit: 2)
    let title: String =
      lines.first.map { oneLine(String($0)) }
      ?? (promotion?.title ?? request.verb + " " + names).replacing("[", with: "%5B")
    let list: String? =
      changed.isEmpty || lines.isEmpty && promotion == nil && changed == Array(named.prefix(1))
      ? nil
      : (["Changed keys:"] + changed.prefix(Self.listedKeys).map { "- " + $0 }
        + (changed.count > Self.listedKeys ? ["- …"] : [])).joined(separator: "\n")
    let paragraphs: [String?] =
      [
        // Unlike a trailer, the title survives every squash.
        title + (own.allowsPrune || waivesLostLayer ? " " + Waiver.prune.tag : "")
          + (request.allowsPlaintext ? " " + Waiver.plaintext.tag : ""),
        lines.dropFirst().first.map { String($0.drop(while: \.isNewline)) },
        own.reason.map { "Reason: " + oneLine($0, bytes: CommitFacts.bodyBytes) },
        promotion?.attribution.replacing("[", with: "%5B"), list,
      ] + warnings.map { "Warning: " + oneLine($0) }
    return paragraphs.compactMap(\.self).joined(separator: "\n\n") + "\n"
  }

  /// Bytes that are equal for two edits exactly if they give the same keys the same values, and unset or pin the same keys.
  package var purpose: [UInt8] {
    let values: [UInt8] = changedFields.flatMap { key -> [UInt8] in
      let value: ConfigValue? = after.keySpace?.value(at: key)
      // All secrets look the same in JSON.
      let secrets: String = value?.secretTexts.joined().joined() ?? ""
      return Array(key.text.utf8) + [0] + (value?.canonicalJSON(nulls: .kept) ?? [])
        + Array(secrets.utf8) + [0]
    }
    return values + unsetKeys.flatMap { [0] + Array($0.text.utf8) }
      + pinnedKeys.flatMap { [1] + Array($0.text.utf8) }
  }
}
