import ConfigSyncClient
import JSONSchema
import RecordModel

extension TemplateExpression {
  /// True if a section with this expression only decides, and leaves `.` and the loop unchanged.
  var isCondition: Bool {
    guard case .call(let function, _) = self else { return false }
    switch function {
    case .first, .last, .eq, .ne, .lt, .le, .gt, .ge, .and, .or, .not: return true
    case .json, .shell, .url, .base64, .indent, .entries, .get, .index: return false
    }
  }
}

extension TemplateRenderer {
  /// Returns the value of an expression; nil if it is missing.
  func evaluate(_ expression: TemplateExpression, in tag: Template.Tag) throws -> TemplateValue? {
    switch expression {
    case .name(let segments, let isLocal): return try lookUp(segments, isLocal: isLocal)
    case .literal(let tree): return TemplateValue(tree)
    case .call(let function, let arguments):
      try budget.spend()
      return try call(function, with: arguments, in: tag)
    }
  }

  private func call(
    _ function: TemplateExpression.Function, with arguments: [TemplateExpression],
    in tag: Template.Tag
  ) throws -> TemplateValue? {
    func value(_ index: Int) throws -> TemplateValue? { try evaluate(arguments[index], in: tag) }
    func present(_ index: Int) throws -> TemplateValue? {
      try value(index).flatMap { $0.isNull ? nil : $0 }
    }
    func isTrue(_ index: Int) throws -> Bool {
      try budget.spend()
      return try value(index)?.isTrue ?? false
    }
    func order() throws -> (ExactNumber, ExactNumber) {
      guard let left: ExactNumber = try number(value(0)),
        let right: ExactNumber = try number(value(1))
      else { throw ConfigRejection("the template's '\(tag.text)' needs two numbers") }
      return (left, right)
    }
    switch function {
    case .json: return try value(0).map { string(try $0.json(budget)) }
    case .shell: return try value(0).map { try apply(.shell, to: $0.text(budget)) }
    case .url: return try present(0).map { try apply(.url, to: $0.bytes(budget)) }
    case .base64: return try present(0).map { try apply(.base64, to: $0.bytes(budget)) }
    case .indent:
      let escape: TemplateEscape = .indent(columns: try columns(value(1), in: tag))
      return try present(0).map { try apply(escape, to: $0.text(budget)) }
    case .entries: return try value(0)?.entries
    case .get:
      guard let name: [UInt8] = try present(1)?.text(budget) else { return nil }
      try budget.spend(bytes: name.count)
      return try value(0)?.part(String(decoding: name, as: UTF8.self))
    case .first: return loop.map { boolean($0.index == 0) }
    case .last: return loop.map { boolean($0.index == $0.count - 1) }
    case .index: return loop.map { TemplateValue(.number(String($0.index))) }
    case .eq: return boolean(try areEqual(present(0), present(1)))
    case .ne: return boolean(try !areEqual(present(0), present(1)))
    case .lt, .ge:
      let (left, right) = try order()
      return boolean((left < right) == (function == .lt))
    case .gt, .le:
      let (left, right) = try order()
      return boolean((right < left) == (function == .gt))
    case .and: return boolean(try arguments.indices.allSatisfy(isTrue))
    case .or: return boolean(try arguments.indices.contains(where: isTrue))
    case .not: return boolean(try !isTrue(0))
    }
  }

  /// Compares two numbers by value, and anything else as it is printed. A missing value equals nothing.
  private func areEqual(_ left: TemplateValue?, _ right: TemplateValue?) throws -> Bool {
    guard let left, let right else { return false }
    if left.isNumber, right.isNumber { return try number(left) == number(right) }
    let (first, second) = (try left.bytes(budget), try right.bytes(budget))
    try budget.spend(bytes: max(first.count, second.count))
    return first == second
  }

  /// Returns a number, or the one that a string spells; nil for anything else.
  private func number(_ value: TemplateValue?) throws -> ExactNumber? {
    guard let bytes: [UInt8] = try value?.bytes(budget) else { return nil }
    try budget.spend(bytes: bytes.count)
    guard TypeMark.spelled(by: bytes) == .number else { return nil }
    return ExactNumber(json: String(decoding: bytes, as: UTF8.self))
  }

  private func columns(_ value: TemplateValue?, in tag: Template.Tag) throws -> Int {
    guard let bytes: [UInt8] = try value?.bytes(budget),
      let count: Int = Int(String(decoding: bytes, as: UTF8.self)),
      (0...TemplateLimits.indentColumns).contains(count)
    else {
      throw ConfigRejection(
        "the template's '\(tag.text)' needs a width from 0 to \(TemplateLimits.indentColumns), as in indent(NAME, 4)"
      )
    }
    return count
  }

  private func apply(_ escape: TemplateEscape, to bytes: [UInt8]) throws -> TemplateValue {
    var result: [UInt8] = []
    try escape.append(bytes, to: &result, budget)
    return string(result)
  }

  private func string(_ bytes: [UInt8]) -> TemplateValue {
    TemplateValue(.string(String(decoding: bytes, as: UTF8.self)))
  }

  private func boolean(_ value: Bool) -> TemplateValue { TemplateValue(.boolean(value)) }
}
