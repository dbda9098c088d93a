import Foundation

/// The server's side of the protocol: its life cycle, and the answer to each message. It has no clock and no socket.
final class LanguageSession {
  enum State: Equatable {
    case starting, running, shutDown
    /// True if the client has asked for a shutdown first.
    case exited(isOrderly: Bool)
  }

  private(set) var state: State = .starting
  let workspace: Workspace = Workspace()
  private let version: String
  private var publisher: DiagnosticsPublisher = DiagnosticsPublisher()
  private var hoverKind: Hover.Contents.Kind = .plaintext

  init(version: String) { self.version = version }

  /// Returns the response to a request or to a malformed message, or a notice if a notification has failed.
  func receive(_ bytes: Data) async -> OutgoingMessage? {
    let message: IncomingMessage?
    do { message = try IncomingMessage(bytes) } catch { return .error(error.id, error.error) }
    guard let message else { return nil }
    do {
      if let id: RequestID = message.id { return .result(id, try await answer(message)) }
      try take(message)
      return nil
    } catch {
      return message.id.map { .error($0, error) }
        ?? Self.notice(error.message)
    }
  }

  /// Returns a notice for each new reason why a source can't be served.
  func notices() -> [OutgoingMessage] { workspace.takeFailures().map(Self.notice) }

  private static func notice(_ message: String) -> OutgoingMessage {
    .notification("window/showMessage", ErrorNotice(message: "configsync: \(message.printable)"))
  }

  /// Returns the diagnostics that have changed. A caller waits until it has no more messages, so that a burst of edits is
  /// validated once.
  func diagnostics() async -> [PublishedDiagnostics] {
    state == .running ? await publisher.updates(of: workspace) : []
  }

  private func answer(_ request: IncomingMessage) async throws(ResponseError) -> (any Encodable)? {
    switch (state, request.method) {
    case (.starting, "initialize"):
      let parameters: InitializeParameters = try request.parameters()
      let formats: [String] = parameters.capabilities.textDocument?.hover?.contentFormat ?? []
      hoverKind = formats.lazy.compactMap(Hover.Contents.Kind.init).first ?? .plaintext
      state = .running
      return InitializeResult(serverInfo: ["name": "configsync", "version": version])
    case (.starting, _):
      throw ResponseError(.serverNotInitialized, "the first request must be 'initialize'")
    case (.shutDown, _), (.exited, _):
      throw ResponseError(.invalidRequest, "the server has been shut down")
    case (.running, "initialize"):
      throw ResponseError(.invalidRequest, "the server is already initialized")
    case (.running, "shutdown"):
      state = .shutDown
      return nil
    case (.running, "textDocument/hover"):
      return try await atCursor(of: request) { file, offset, _ in
        file.hover(at: offset, as: hoverKind)
      }
    case (.running, "textDocument/definition"):
      return try await atCursor(of: request) { file, offset, _ in file.definitions(at: offset) }
    case (.running, "textDocument/references"):
      return try await atCursor(of: request) { file, offset, context in
        file.references(at: offset, includingDefaults: context?.includeDeclaration == true)
      }
    case (.running, "textDocument/completion"):
      return try await atCursor(of: request) { file, offset, _ in file.completions(at: offset) }
    case (.running, let method): throw ResponseError(.methodNotFound, "unknown method '\(method)'")
    }
  }

  private func atCursor(
    of request: IncomingMessage,
    _ body: (SourceFile, Int, PositionParameters.ReferenceOptions?) -> (any Encodable)?
  ) async throws(ResponseError) -> (any Encodable)? {
    let parameters: PositionParameters = try request.parameters()
    guard let file: SourceFile = await workspace.file(at: parameters.textDocument.uri) else {
      return nil
    }
    return body(file, file.text.offset(of: parameters.position), parameters.context)
  }

  private func take(_ notification: IncomingMessage) throws(ResponseError) {
    if notification.method == "exit" { state = .exited(isOrderly: state == .shutDown) }
    guard state == .running else { return }
    switch notification.method {
    case "textDocument/didOpen":
      try workspace.open((notification.parameters() as OpenParameters).textDocument)
    case "textDocument/didChange":
      try workspace.change(
        (notification.parameters() as DocumentParameters).textDocument.uri,
        by: notification.parameters)
    case "textDocument/didSave":
      workspace.save(try (notification.parameters() as DocumentParameters).textDocument.uri)
    case "textDocument/didClose":
      workspace.close(try (notification.parameters() as DocumentParameters).textDocument.uri)
    case "workspace/didChangeWatchedFiles": workspace.invalidateDisk()
    default: break
    }
  }
}
