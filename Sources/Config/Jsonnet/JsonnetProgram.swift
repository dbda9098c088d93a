/// A Jsonnet program to evaluate.
public struct JsonnetProgram: Sendable {
  /// The path of the program, with `/`. Errors name it, and its imports start from its folder.
  public var name: String
  public var source: [UInt8]
  /// The variables that `std.extVar` returns.
  public var variables: [(name: String, value: String)]
  /// The function behind `std.native('configsync')`; nil if the program may not call it.
  public var host: JsonnetHostFunction?

  public init(name: String, source: [UInt8], variables: [(name: String, value: String)]) {
    self.name = name
    self.source = source
    self.variables = variables
  }
}

/// A function that runs outside the evaluator. Its argument and its value are strings without a NUL.
public typealias JsonnetHostFunction =
  @Sendable (_ argument: [UInt8]) throws(JsonnetHostError) -> String

/// The reason why a host function has no value. It becomes the program's error.
public struct JsonnetHostError: Error {
  let message: String

  public init(_ message: String) { self.message = message }
}

/// The result of looking for an import.
public enum JsonnetImport: Sendable {
  /// The path that identifies the file, and its content.
  case found(path: String, bytes: [UInt8])
  /// The reason why there is no file.
  case missing(String)
}

/// A function that finds an import. `folder` is the folder of the importing file, with a `/` at its
/// end, or empty for the top folder. `path` is the path that the program has written.
public typealias JsonnetLoader = (_ folder: String, _ path: String) -> JsonnetImport

/// A range in a Jsonnet file. Lines and columns count from 1, columns count bytes, and the end is
/// exclusive.
public struct JsonnetPlace: Hashable, Sendable {
  public var file: String
  public var start: (line: Int, column: Int)
  public var end: (line: Int, column: Int)

  public static func == (left: JsonnetPlace, right: JsonnetPlace) -> Bool {
    left.file.utf8.elementsEqual(right.file.utf8) && left.start == right.start
      && left.end == right.end
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(start.line)
    hasher.combine(start.column)
  }
}

/// The reason why a program has no value.
public struct JsonnetFailure: Error, Sendable {
  public enum Kind: Hashable, Sendable {
    /// The program can't be parsed, or has an error that is found before it runs.
    case syntax
    case runtime
    /// An import was not found.
    case importing
    /// The program exceeds its time or memory, or has ended the evaluator's process.
    case limit
    /// The evaluator could not be started.
    case unavailable
  }

  public var kind: Kind
  public var message: String
  /// The places of the error, from the innermost call outwards; empty if none is known.
  public var places: [JsonnetPlace]
}

/// The value of a program, or the reason why it has none, with its imports.
public struct JsonnetResult: Sendable {
  /// The value as JSON, with numbers in 17 digits.
  public var value: Result<[UInt8], JsonnetFailure>
  /// All imports that the program has tried.
  public var imports: Set<ImportRequest>

  /// An import as the program has written it. It is compared by bytes, because Swift takes some
  /// strings for equal that name different files.
  public struct ImportRequest: Hashable, Sendable {
    public var folder: String
    public var path: String

    public init(folder: String, path: String) {
      self.folder = folder
      self.path = path
    }

    public static func == (left: ImportRequest, right: ImportRequest) -> Bool {
      left.folder.utf8.elementsEqual(right.folder.utf8)
        && left.path.utf8.elementsEqual(right.path.utf8)
    }

    public func hash(into hasher: inout Hasher) {
      for text in [folder, path] {
        var text = text
        text.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
        hasher.combine(UInt8(0))
      }
    }
  }
}
