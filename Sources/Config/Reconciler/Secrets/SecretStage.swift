package import Compiler
import RecordModel

/// The keys of a commit that have secrets, as far as they open.
package struct OpenedKeys: Sendable {
  /// The reason why a key has no value.
  struct Failure: Error {
    var kind: SecretFailure.Kind
    var findings: [Diagnostic]
  }

  struct Key: Sendable {
    var path: ConfigPath
    var template: SecretTemplate
    var value: Result<Plaintext, Failure>
  }

  /// Sorted by path.
  var keys: [Key] = []
  /// The version of each secret that was read from another store.
  var versions: [Secret: String] = [:]
  /// The violations of schemas that refuse a commit only if it adds the secret.
  var mistakes: [Secret: [Diagnostic]] = [:]

  /// Returns the record of a write of some of the keys; nil if the commit has no secrets.
  func record(of isWritten: (ConfigPath) -> Bool) -> SecretsRecord? {
    let read = keys.filter { isWritten($0.path) }.flatMap(\.template.value.secrets)
      .compactMap { use in versions[use.secret].map { (use.secret.written, $0) } }
    return keys.isEmpty
      ? nil : SecretsRecord(keys: keys.count, versions: Dictionary(read) { first, _ in first })
  }
}

/// The stage that opens the secrets of compiled commits. It keeps those of the last one, so that a commit costs
/// cryptography only for its new secrets.
package struct SecretStage: Sendable {
  /// Limit of all values with their secrets filled in. A commit with more is refused.
  private static let openedBytes = 256 << 20

  let access: SecretAccess
  /// The last key space, and those of its keys that have secrets.
  private var keySpace = KeySpace.empty
  private var templates: [ConfigPath: SecretTemplate] = [:]
  private var results: [Secret: Result<OpenedSecret, SecretFailure>] = [:]
  /// The last result; nil once `templates` or `results` have changed.
  private var last: (compilation: Compilation, opened: OpenedKeys)?
  /// The checks of the last commit that its secrets have passed.
  private var passed: [ObjectIdentifier: DeferredCheck] = [:]
  /// The uptime from which the store's secrets are to be compared again; nil if nothing but a commit changes them.
  var nextLook: Duration?
  /// See `CommitRecord.secretRepository`. It counts beside the source's name, unless `access` names a repository.
  var recordedRepository: String?

  package init(_ access: SecretAccess) { self.access = access }

  /// Forgets the results that may be others in the next run: failures, and secrets of other stores.
  mutating func endRun() {
    let count: Int = results.count
    results = results.filter {
      if case .success(let opened) = $0.value { opened.version == nil } else { false }
    }
    if results.count < count { (last, passed) = (nil, [:]) }
  }

  /// The results of the last `open` that another key or another state of an external store could
  /// change, in the order of their keys.
  var premises: [Premise] {
    var seen: Set<Secret> = []
    let secrets: [Secret] = templates.sorted { $0.key < $1.key }
      .flatMap { $0.value.value.secrets.map(\.secret) }
    return secrets.compactMap { secret in
      guard seen.insert(secret).inserted, let result = results[secret] else { return nil }
      switch (secret, result) {
      case (_, .success(let opened)) where opened.version == nil: return nil
      case (.sealed, .failure(let failure)) where failure.kind == .invalid: return nil
      default: return .secret(secret, hash: result.hashValue)
      }
    }
  }

  /// Opens the secrets of a valid commit, and completes the checks of its schemas.
  ///
  /// - Complexity: O(*s* log *s*) in the keys with secrets if a document with one has changed since the last call.
  package mutating func open(_ compilation: Compilation, of source: String) async -> OpenedKeys {
    let next = compilation.keySpace ?? .empty
    next.items.differences(from: keySpace.items) { path, before, after in
      // Templates compare the bytes, and their values the places.
      guard before?.secret != after?.secret || before?.secret?.value != after?.secret?.value else {
        return
      }
      templates[path] = after?.secret
      last = nil
    }
    keySpace = next
    if let last, compilation.opensSecrets(like: last.compilation) { return last.opened }
    let opened: OpenedKeys = await openTemplates(compilation, of: source)
    last = (compilation, opened)
    return opened
  }

  private mutating func openTemplates(_ compilation: Compilation, of source: String) async
    -> OpenedKeys
  {
    let sorted = templates.sorted { $0.key < $1.key }
    await fetch(sorted.flatMap { $0.value.value.secrets.map(\.secret) }, of: source)
    let (broken, mistakes) = brokenRules(compilation.deferredChecks)
    var opened = OpenedKeys(versions: results.compactMapValues { try? $0.get().version })
    opened.mistakes = mistakes
    var bytesLeft = SecretStage.openedBytes
    for (path, template) in sorted {
      var value = fill(
        template.value, within: min(bytesLeft, compilation.settings.maximumValueBytes))
      if let findings = template.value.secrets.compactMap({ broken[$0.secret] }).first {
        value = .failure(.init(kind: .invalid, findings: findings))
      }
      if case .success(let plaintext) = value {
        bytesLeft -= plaintext.exposed.count
        // A secret may have been encrypted twice, or another store may hold ciphertext.
        if var error = compilation.settings.ciphertextError(
          in: plaintext.exposed, of: path, at: template.value.span)
        {
          // The warning about a live commit shows no hint, so the message names the setting.
          error.message += " after its secrets are decrypted; see the setting 'allowCiphertext'"
          value = .failure(.init(kind: .invalid, findings: [error]))
        }
      }
      opened.keys.append(.init(path: path, template: template, value: value))
    }
    return opened
  }

  /// Returns a commit without the values that `SecretAccess.omit` leaves out.
  package mutating func publishable(_ compilation: Compilation, of source: String) async
    -> Compilation
  {
    guard let omit = access.omit, compilation.keySpace != nil else { return compilation }
    _ = await open(compilation, of: source)
    let rest = keySpace.omitting {
      if case .failure(let failure)? = results[$0] { failure.kind != .invalid } else { false }
    }
    omit(rest.omitted)
    var result: Compilation = compilation
    result.keySpace = rest.keys
    return result
  }

  /// Makes `results` those of exactly these secrets.
  private mutating func fetch(_ secrets: [Secret], of source: String) async {
    let repository: String = access.repository ?? recordedRepository ?? source
    let accepted: [ExactText] = [repository, access.repository ?? source].map { ExactText($0) }
    var wanted: Set<Secret> = []
    var missing: [Secret] = []
    for secret in secrets where wanted.insert(secret).inserted && results[secret] == nil {
      guard case .sealed(let value) = secret, !accepted.contains(value.binding.repository)
      else {
        missing.append(secret)
        continue
      }
      let name = value.binding.repository
      results[secret] = .failure(
        SecretFailure(
          .invalid,
          "the value was sealed for repository '\(name)', but this source is "
            + "'\(repository)'. If they are the same repository, pass --secret-repository \(name)"))
    }
    results = results.filter { wanted.contains($0.key) }
    guard !missing.isEmpty else { return }
    for (secret, result) in zip(missing, await access.open(missing, source)) {
      results[secret] = result
    }
  }

  /// Returns the errors of the documents that break their schemas, by each secret in them, and the mistakes of each
  /// secret itself.
  private mutating func brokenRules(_ checks: [DeferredCheck]) -> (
    errors: [Secret: [Diagnostic]], mistakes: [Secret: [Diagnostic]]
  ) {
    var broken: [Secret: [Diagnostic]] = [:]
    var mistakes: [Secret: [Diagnostic]] = [:]
    let known: [ObjectIdentifier: DeferredCheck] = passed
    passed = [:]
    for check in checks {
      guard known[ObjectIdentifier(check)] == nil else {
        passed[ObjectIdentifier(check)] = check
        continue
      }
      var bytesLeft = SecretStage.openedBytes
      // A secret that does not open stays closed here, and is reported for its key.
      let filled: ConfigValue = check.value.replacingSecrets {
        (try? content(of: $0, at: $1, &bytesLeft)) ?? .secret($0)
      }
      let found: [Diagnostic] = check.violations(in: filled)
      if found.isEmpty, !filled.hasSecret { passed[ObjectIdentifier(check)] = check }
      let errors: [Diagnostic] = found.filter { $0.severity == .error }
      for (secret, span) in check.value.secrets {
        if !errors.isEmpty { broken[secret] = errors }
        for mistake in found where mistake.mistake != nil && mistake.span == span {
          mistakes[secret, default: []].append(mistake)
        }
      }
    }
    return (broken, mistakes)
  }

  private func fill(_ template: ConfigValue, within limit: Int) -> Result<
    Plaintext, OpenedKeys.Failure
  > {
    if let file = wholeFile(template) {
      return file.exposed.count <= limit ? .success(file) : .failure(.tooLarge(at: template.span))
    }
    var bytesLeft = limit
    var failure: OpenedKeys.Failure?
    let value = template.replacingSecrets { scalar, span in
      do throws(OpenedKeys.Failure) {
        return try content(of: scalar, at: span, &bytesLeft)
      } catch {
        if failure == nil || error.kind == .invalid { failure = error }
        return .null
      }
    }
    if let failure { return .failure(failure) }
    let bytes =
      if case .string(let text) = value.content { Array(text.utf8) } else {
        value.canonicalJSON(nulls: .kept)
      }
    return bytes.count <= limit
      ? .success(Plaintext(bytes)) : .failure(.tooLarge(at: template.span))
  }

  /// Returns the opened bytes if the value is a file that SOPS has encrypted as a whole. They need not be text.
  private func wholeFile(_ template: ConfigValue) -> Plaintext? {
    guard case .secret(let scalar) = template.content, scalar.parts.count == 1,
      case .secret(let secret, _) = scalar.parts[0], case .sops(let file, _) = secret,
      file.isWholeFile, case .success(let opened)? = results[secret]
    else { return nil }
    return opened.value
  }

  private func content(
    of scalar: SecretScalar, at place: SourceSpan, _ bytesLeft: inout Int
  ) throws(OpenedKeys.Failure) -> ConfigValue.Content {
    var bytes: [UInt8] = []
    for part in scalar.parts {
      if let (secret, span, encodings) = part.use {
        switch results[secret]
          ?? .failure(SecretFailure(.inaccessible, "no key publishes the secret"))
        {
        case .success(let opened): bytes += Quoting.url(opened.value.exposed, times: encodings)
        case .failure(let failure): throw .init(failure, at: span)
        }
      } else {
        bytes += part.written.utf8
      }
      guard bytes.count <= bytesLeft else { throw .tooLarge(at: place) }
    }
    bytesLeft -= bytes.count
    guard let content = scalar.type.content(of: Plaintext(bytes)) else {
      throw .init(
        SecretFailure(
          .invalid,
          "the decrypted secret is not a valid \(scalar.type.rawValue), or contains a NUL "
            + "character"),
        at: place)
    }
    return content
  }
}

extension OpenedKeys.Failure {
  fileprivate init(_ failure: SecretFailure, at span: SourceSpan) {
    self.init(
      kind: failure.kind,
      findings: [Diagnostic(.secretUnopened, at: span, oneLine(failure.description))])
  }

  fileprivate static func tooLarge(at span: SourceSpan) -> OpenedKeys.Failure {
    let finding = Diagnostic(
      .limitValueBytes, at: span,
      "with secrets decrypted, the value exceeds limits.maxValueBytes, or all values "
        + "together exceed 256 MiB")
    return OpenedKeys.Failure(kind: .invalid, findings: [finding])
  }

  var message: String {
    findings.prefix(1).map { "\($0.span.file):\($0.span.start.line): \($0.message)" }.joined()
  }
}
