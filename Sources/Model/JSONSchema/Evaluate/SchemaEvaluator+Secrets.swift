// The evaluator knows the type of a secret, and not its value. A keyword that needs the value is undecided and
// passes. So "invalid" is always certain, and "valid" only if `undecided` has not grown. Keywords that turn a
// "valid" into an "invalid" (`not`, `oneOf`, `if`, `maxContains`) do so only if it is certain.

import ConfigModel

extension SchemaEvaluator {
  enum Match { case no, perhaps, yes }

  /// Returns whether the value is valid, without collecting findings.
  mutating func match(_ node: Int, _ value: ConfigValue, _ evaluated: inout Evaluated) -> Match {
    let before = undecided
    guard isValid(node, value, &evaluated) else { return .no }
    return undecided == before ? .yes : .perhaps
  }

  /// Notes a keyword that can't be decided without a secret in the value.
  ///
  /// - Returns: true if it is such a keyword.
  mutating func defers(_ check: SchemaCheck, _ value: ConfigValue) -> Bool {
    guard check.needsSecret(in: value) else { return false }
    postpone(check, value)
    return true
  }

  mutating func postpone(_ check: SchemaCheck, _ value: ConfigValue) {
    undecided += 1
    firstUndecided = firstUndecided ?? (value.span, check.keyword)
  }
}

extension SchemaCheck {
  fileprivate func needsSecret(in value: ConfigValue) -> Bool {
    switch rule {
    case .values, .uniqueItems: return value.hasSecret
    default: break
    }
    guard case .secret(let scalar) = value.content else { return false }
    switch rule {
    // `1.0` is an integer, and SOPS calls all numbers of JSON floats.
    case .type(let types):
      return scalar.type == .number && types.contains(.integer) && !types.contains(.number)
    case .bound, .multiple: return scalar.type.types.contains(.number)
    case .size(.minLength, _), .size(.maxLength, _), .pattern, .format, .content:
      return scalar.type == .string
    default: return false
    }
  }
}

extension SecretType {
  var types: TypeSet {
    switch self {
    case .string: .string
    case .integer: [.number, .integer]
    case .number: .number
    case .boolean: .boolean
    }
  }
}
