import Foundation
import HostSystem
// The content of the `CheckedFile` is `Content` as JSON.
import RecordModel

/// The last keys that a service has accepted, on its disk.
struct CacheFile: Sendable {
  private struct Content: Codable {
    struct Item: Codable {
      var name: ExactText
      /// nil for a secret in a plain file.
      var value: Data?
      var isSecret: Bool
      var mark: TypeMark?
    }

    var prefix: ExactText
    var cluster: UInt64
    var revision: Int64
    var items: [Item]
    var maps: [ExactText]?
    var own: Item?
    var others: [Content]?

    init(_ keys: ConfigKeys, secrets: Secrets) {
      func item(name: String, entry: ConfigKeys.Entry) -> Item {
        Item(
          name: ExactText(name),
          value: entry.isSecret && secrets == .omitted ? nil : Data(entry.bytes),
          isSecret: entry.isSecret, mark: entry.mark)
      }
      prefix = ExactText(keys.prefix)
      cluster = keys.cluster
      revision = keys.revision
      items = keys.sorted.map(item)
      maps = keys.maps.isEmpty ? nil : keys.maps.sorted()
      own = keys.own.map { item(name: keys.ownKey, entry: $0) }
      others = keys.others.isEmpty ? nil : keys.others.map { Content($0, secrets: secrets) }
    }

    var allItems: [Item] { items + (own.map { [$0] } ?? []) + (others ?? []).flatMap(\.allItems) }

    var keys: ConfigKeys {
      func entry(of item: Item) -> ConfigKeys.Entry? {
        item.value.map { ConfigKeys.Entry(Array($0), isSecret: item.isSecret, mark: item.mark) }
      }
      var keys: ConfigKeys = ConfigKeys(prefix: prefix.description, revision: revision)
      keys.cluster = cluster
      for item in items { keys.entries[item.name] = entry(of: item) }
      keys.maps = Set(maps ?? [])
      keys.own = own.flatMap(entry)
      keys.others = (others ?? []).map(\.keys)
      return keys
    }
  }

  private enum Secrets { case omitted, included }

  let settings: ConsumerSettings.Cache

  private var file: CheckedFile {
    var keyFile: String?
    if case .encrypted(let path) = settings.secrets { keyFile = path }
    return CheckedFile(path: settings.file, keyFile: keyFile, format: "configsync-cache 1")
  }

  /// - Parameter secrets: the names that the user has called secret. If one is misspelt, no plain file is written.
  func write(_ keys: ConfigKeys, secrets: [String] = []) throws {
    if file.keyFile == nil, let mistake = keys.mistake(in: secrets) {
      throw problem("was not written: the secret \(mistake)")
    }
    let content: Content = Content(keys, secrets: file.keyFile == nil ? .omitted : .included)
    try file.write(try ReservedKeys.encode(content))
    if settings.secrets == .required, content.allItems.contains(where: \.isSecret) {
      throw problem("omits secrets, so it can't be used at startup: configure a key file")
    }
  }

  /// - Throws: `FileProblem` unless the file has all keys of this prefix that the service needs.
  func read(prefix: String, others: [String] = []) throws -> ConfigKeys {
    let body: [UInt8] = try file.read()
    guard let content: Content = try? ReservedKeys.decode(from: body) else {
      throw problem("is corrupt")
    }
    let keys: ConfigKeys = content.keys
    let found: [String] = keys.all.map(\.prefix)
    let wanted: [String] = ([prefix] + others).map(ConfigKeys.folder)
    guard found.elementsEqual(wanted, by: { ExactText($0) == ExactText($1) }) else {
      let names: [String] = [found, wanted].map { $0.joined(separator: "', '") }
      throw problem("contains the keys of '\(names[0])', not of '\(names[1])'")
    }
    if settings.secrets != .dispensable,
      let item: Content.Item = content.allItems.first(where: { $0.value == nil })
    {
      throw problem("lacks the secret '\(item.name)' because it was written without a key file")
    }
    return keys
  }

  private func problem(_ text: String) -> FileProblem { file.problem(text) }
}
