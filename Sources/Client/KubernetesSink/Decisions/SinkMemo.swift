/// The revisions with which a new process continues a failing update. They are annotations of the
/// sink's first object, and the data is read again from the store's history.
struct SinkMemo: Equatable, Sendable {
  static let rejectedAnnotation: String = "configsync/rejected-revision"
  private static let revisionAnnotation: String = "configsync/previous-revision"
  private static let templatesAnnotation: String = "configsync/previous-templates"
  private static let failedAnnotation: String = "configsync/rejected-templates"
  private static let stampAnnotation: String = "configsync/previous-stamp"

  /// The version to fall back to. It is removed once an update has succeeded.
  var previousRevision: Int64?
  var previousStamp: String?
  /// The digests of the pod templates that served with that version.
  var previousTemplates: [String] = []
  /// The revision whose data was taken back. An operator removes it to retry.
  var rejectedRevision: Int64?
  var rejectedTemplates: [String] = []

  var annotations: [String: String] {
    [
      Self.revisionAnnotation: previousRevision.map { String($0) },
      Self.stampAnnotation: previousStamp,
      Self.templatesAnnotation: previousTemplates.joined(separator: ","),
      Self.failedAnnotation: rejectedTemplates.joined(separator: ","),
      Self.rejectedAnnotation: rejectedRevision.map { String($0) },
    ].compactMapValues { $0 == "" ? nil : $0 }
  }
}

extension SinkMemo {
  init(annotations: [String: String]) {
    func revision(_ name: String) -> Int64? {
      annotations[name].flatMap { Int64($0) }.flatMap { $0 > 0 ? $0 : nil }
    }
    func list(_ name: String) -> [String] {
      annotations[name]?.split(separator: ",").map(String.init) ?? []
    }
    self.init(
      previousRevision: revision(Self.revisionAnnotation),
      previousStamp: annotations[Self.stampAnnotation],
      previousTemplates: list(Self.templatesAnnotation),
      rejectedRevision: revision(Self.rejectedAnnotation),
      rejectedTemplates: list(Self.failedAnnotation))
  }
}
