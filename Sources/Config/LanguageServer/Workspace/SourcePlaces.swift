import Compiler
import ConfigModel
import Foundation

/// Translates the compiler's places in a source's current files into the editor's.
final class SourcePlaces {
  let isValid: Bool
  private let tree: SourceTree
  private let shownRoot: String
  private var open: [ExactText: OpenDocument] = [:]
  private var closed: [ExactText: DocumentText] = [:]

  init(of source: EditedSource, with documents: [OpenDocument]) {
    tree = source.tree
    isValid = source.isValid
    shownRoot = source.shownRoot
    for document in documents {
      if let path: String = source.path(of: document.realPath) { open[ExactText(path)] = document }
    }
  }

  func uri(of path: String) -> String {
    open[ExactText(path)]?.uri
      ?? URL(filePath: shownRoot + path, directoryHint: .notDirectory).absoluteString
  }

  func text(of path: String) -> DocumentText {
    if let known: DocumentText = open[ExactText(path)]?.text ?? closed[ExactText(path)] {
      return known
    }
    let text: DocumentText = Self.text(of: tree.file(at: path))
    closed[ExactText(path)] = text
    return text
  }

  func location(of span: SourceSpan) -> Location {
    Location(uri: uri(of: span.file), range: text(of: span.file).range(of: span))
  }

  /// Returns how a file's lines have moved since an earlier tree; nil if it is unchanged.
  func lines(of path: String, since earlier: SourceTree) -> LineMap? {
    guard earlier.file(at: path)?.objectID != tree.file(at: path)?.objectID else { return nil }
    return LineMap(from: Self.text(of: earlier.file(at: path)), to: text(of: path))
  }

  func diagnostic(for found: Diagnostic) -> EditorDiagnostic {
    let severity: EditorDiagnostic.Severity =
      switch found.severity {
      case .error: .error
      case .warning: .warning
      case .note: .information
      }
    return EditorDiagnostic(
      range: location(of: found.span).range, severity: severity, code: found.code.rawValue,
      message: (found.message + (found.hint.map { "\nhint: \($0)" } ?? "")).printable,
      relatedInformation: found.related.isEmpty
        ? nil
        : found.related.map {
          .init(location: location(of: $0.span), message: $0.message.printable)
        })
  }

  /// A file that can't be read has a diagnostic of its own, at its start.
  private static func text(of file: SourceTree.File?) -> DocumentText {
    DocumentText(
      file: file.flatMap { $0.byteCount <= CompilerLimits.fileBytes ? try? $0.bytes() : nil } ?? [])
  }
}
