import Foundation

/// A secret of the KV engine.
package struct VaultSecret: Sendable, CustomReflectable {
  /// Strings as they are, and other values as JSON. Null fields are left out.
  package var fields: [String: String]
  /// The version number; nil in KV version 1.
  package var version: Int?

  package var customMirror: Mirror { Mirror(self, children: []) }
}

/// A reader of both versions of Vault's KV engine. It looks up each mount once.
///
/// Paths come from a repository. The reader returns nothing but KV secrets, so that a commit can't
/// publish the token or the credentials of another engine.
package struct VaultSecretReader {
  private struct Mount {
    var segments: [Substring]
    var type: String
    var isVersioned: Bool
  }

  private static let engineTypes: [String] = ["kv", "generic"]
  private static let builtInMounts: [Substring] = ["auth", "cubbyhole", "identity", "sys"]

  private let vault: Vault
  private var mounts: [Mount] = []

  package init(_ vault: Vault) { self.vault = vault }

  /// - Parameter reference: `MOUNT/NAME` as for `vault kv get`, or the API's `MOUNT/data/NAME`.
  ///   The suffix `?version=N` selects a version.
  package mutating func secret(at reference: String) async throws(KeyServiceError) -> VaultSecret {
    let query: String = reference.firstMatch(of: /\?version=[0-9]+$/).map { String($0.0) } ?? ""
    let path: String = String(reference.dropLast(query.count))
    let segments: [Substring] = path.split(separator: "/")
    guard let mount: Mount = try await mount(of: segments) else {
      return try await readFromUnknownMount(segments, query: query)
    }
    if mount.isVersioned {
      let name: ArraySlice<Substring> = segments.dropFirst(mount.segments.count)
      let isAPIPath: Bool = name.count > 1 && name.first == "data"
      let apiPath: String = (isAPIPath ? segments : mount.segments + ["data"] + name)
        .joined(separator: "/")
      let response: ServiceResponse = try await vault.request(apiPath, query: query)
      guard let secret: VaultSecret = VaultSecretReader.versioned(response) else {
        throw failure(response, at: apiPath + query)
      }
      return secret
    }
    guard VaultSecretReader.engineTypes.contains(mount.type) else {
      throw KeyServiceError("'\(path)' in Vault is not in a KV secrets engine")
    }
    guard query.isEmpty else {
      throw KeyServiceError("'\(path)' in Vault is in KV version 1, which has no secret versions")
    }
    let response: ServiceResponse = try await vault.request(path)
    guard response.status == 200, let fields: [String: String] = Self.fields(response, at: ["data"])
    else { throw failure(response, at: path) }
    return VaultSecret(fields: fields, version: nil)
  }

  /// Looks up a path's mount as Vault's CLI does; nil if Vault doesn't reveal it.
  private mutating func mount(of segments: [Substring]) async throws(KeyServiceError) -> Mount? {
    struct Lookup: Decodable {
      struct Content: Decodable {
        struct Options: Decodable { var version: String? }
        var path: String
        var type: String
        var options: Options?
      }
      var data: Content
    }
    if let known: Mount = mounts.first(where: { segments.starts(with: $0.segments) }) {
      return known
    }
    let path: String = "sys/internal/ui/mounts/" + segments.joined(separator: "/")
    let response: ServiceResponse = try await vault.request(path, denial: .expected)
    if response.isTransient { throw vault.failure(response, at: path) }
    // The path may begin with a namespace, which the response leaves out.
    guard response.status == 200,
      let found: Lookup.Content = try? response.decoded(as: Lookup.self).data,
      let end: Int = segments.firstRange(of: found.path.split(separator: "/"))?.upperBound, end > 0
    else { return nil }
    let mount: Mount = Mount(
      segments: Array(segments[..<end]), type: found.type,
      isVersioned: found.options?.version == "2")
    mounts.append(mount)
    return mount
  }

  /// Tries version 2 and then version 1, and accepts only a response in the form of that engine.
  private func readFromUnknownMount(_ segments: [Substring], query: String)
    async throws(KeyServiceError) -> VaultSecret
  {
    var apiSegments: [Substring] = segments
    if !segments.dropFirst().dropLast().contains("data") {
      apiSegments.insert("data", at: min(1, segments.count))
    }
    let apiPath: String = apiSegments.joined(separator: "/")
    let first: ServiceResponse = try await vault.request(apiPath, query: query)
    if let secret: VaultSecret = VaultSecretReader.versioned(first) { return secret }
    guard !first.isTransient, query.isEmpty,
      !segments.prefix(1).contains(where: VaultSecretReader.builtInMounts.contains)
    else { throw failure(first, at: apiPath + query) }
    let path: String = segments.joined(separator: "/")
    let second: ServiceResponse =
      path == apiPath ? first : try await vault.request(path, denial: .expected)
    if let secret: VaultSecret = VaultSecretReader.unversioned(second) { return secret }
    throw second.isTransient ? failure(second, at: path) : failure(first, at: apiPath)
  }

  private func failure(_ response: ServiceResponse, at path: String) -> KeyServiceError {
    response.status == 200
      ? KeyServiceError("'\(path)' in Vault is not a secret of a KV secrets engine")
      : vault.failure(response, at: path)
  }

  private static func versioned(_ response: ServiceResponse) -> VaultSecret? {
    struct Versioned: Decodable {
      struct Content: Decodable {
        struct Metadata: Decodable { var version: Int }
        var metadata: Metadata
      }
      var data: Content
    }
    guard response.status == 200,
      let version: Int = try? response.decoded(as: Versioned.self).data.metadata.version,
      let fields: [String: String] = fields(response, at: ["data", "data"])
    else { return nil }
    return VaultSecret(fields: fields, version: version)
  }

  /// KV version 1 sets a lease duration without a lease. Newer servers also name the engine.
  private static func unversioned(_ response: ServiceResponse) -> VaultSecret? {
    struct Envelope: Decodable {
      enum CodingKeys: String, CodingKey {
        case lease = "lease_id"
        case seconds = "lease_duration"
        case engine = "mount_type"
      }
      var lease: String?
      var seconds: Int
      var engine: String?
    }
    guard response.status == 200, let envelope: Envelope = try? response.decoded(as: Envelope.self),
      envelope.seconds > 0, (envelope.lease ?? "").isEmpty,
      (engineTypes + [""]).contains(envelope.engine ?? ""),
      let fields: [String: String] = fields(response, at: ["data"])
    else { return nil }
    return VaultSecret(fields: fields, version: nil)
  }

  private static func fields(_ response: ServiceResponse, at names: [String]) -> [String: String]? {
    names.reduce(RawJSON(response.body)) { $0?.members?[$1] }?.members?.compactMapValues(\.text)
  }
}
