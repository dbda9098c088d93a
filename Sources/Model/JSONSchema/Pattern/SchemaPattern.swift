/// A regular expression with the syntax and the limits of a schema's `pattern`.
package struct SchemaPattern: Sendable {
  package struct Malformed: Error {
    package let description: String
  }

  let compiled: Pattern

  package init(_ text: String) throws(Malformed) {
    do {
      compiled = try Pattern(text)
    } catch {
      throw Malformed(
        description: "the pattern is not a valid ECMA-262 regular expression: \(error.message), at "
          + "character \(error.offset + 1)")
    }
  }

  /// Returns whether the expression matches anywhere in the text; nil if that takes too many steps.
  package func isFound(in text: String) -> Bool? {
    var steps: Int = SchemaProgram.steps + SchemaProgram.stepsPerByte * text.utf8.count
    return compiled.isFound(in: text, steps: &steps)
  }
}
