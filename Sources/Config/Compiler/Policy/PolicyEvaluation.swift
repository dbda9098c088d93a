import ConfigModel
import Jsonnet

/// The result of a policy, with the inputs that it depends on besides the policy's own file.
struct PolicyEvaluation: Sendable {
  /// The most that are kept for one policy. Each pull request is tried on the same base, with several merge methods.
  static let keptPerPolicy: Int = 4

  let arguments: PolicyArguments
  /// The returned value, with the files that were imported.
  let memory: JsonnetStage.Memory
}

/// The keys that a policy gets.
struct PolicyArguments: Sendable {
  let config: KeySpace
  let previous: KeySpace
  /// The selection of `config`, from which the next one starts; nil if the policy gets all keys.
  private let selection: FilteredKeys<DeclaredKeys>?

  /// - Complexity: that of `FilteredKeys`, so the cost follows the changes since `earlier`.
  init(
    config: KeySpace, previous: KeySpace, declared: DeclaredKeys, after earlier: PolicyArguments?
  ) {
    guard !declared.isAll else {
      self.config = config
      self.previous = previous
      selection = nil
      return
    }
    let new = FilteredKeys(of: config, matching: declared, after: earlier?.selection)
    selection = new
    self.config = new.keys
    self.previous =
      previous.count == 0
      ? previous : FilteredKeys(of: previous, matching: declared, after: new).keys
  }

  /// Returns true if a policy can't tell these arguments from the others.
  func hasValues(of other: PolicyArguments) -> Bool {
    config.hasValues(of: other.config) && previous.hasValues(of: other.previous)
  }

  /// Returns the first few new keys with a value. A function of the library gets only the value, not its key.
  func places(ofValue value: String) -> [Diagnostic.Related] {
    var found: [Diagnostic.Related] = []
    for (key, item) in config.items
    where found.count < CompilerLimits.policyValuePlaces && item.secret == nil
      && item.value.elementsEqual(value.utf8)
    {
      found.append(.init(item.origin, "'\(key)' has this value"))
    }
    return found
  }

  /// Returns the Jsonnet program that calls a policy, and the sources that it imports.
  ///
  /// - Parameter path: the path of the policy's file.
  func call(of path: String) -> (program: [UInt8], sources: [String: [UInt8]]) {
    // libjsonnet reads its standard library again for each import, so the new keys are part of the program. The previous
    // ones are an import, which is only parsed if the policy reads them.
    let isUnchanged: Bool = config.hasValues(of: previous)
    let second: String = isUnchanged ? "config" : "import '\(PolicyInput.previous)'"
    let program: [UInt8] =
      Array("local policy = import \(JsonnetEvaluator.quoted(path)), config = ".utf8)
      + PolicyInput.source(of: config) + "; policy(config, \(second))".utf8
    return (program, isUnchanged ? [:] : [PolicyInput.previous: PolicyInput.source(of: previous)])
  }
}

extension KeySpace {
  func hasValues(of other: KeySpace) -> Bool {
    var isSame: Bool = count == other.count
    if isSame { items.differences(from: other.items) { isSame = isSame && $2.hasValue(of: $1) } }
    return isSame
  }
}
