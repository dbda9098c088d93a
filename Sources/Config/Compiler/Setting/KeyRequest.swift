/// A request to give keys new values, as a person has typed it.
package struct KeyRequest: Hashable, Sendable {
  package enum Value: Hashable, Sendable {
    /// The text is read as the key's current type, or as YAML for a new key.
    case text(String)
    /// The definition of another key is copied as it is written.
    case copy(from: String)
  }

  package struct Assignment: Hashable, Sendable {
    /// The key, with or without its leading slash.
    package let key: String
    package let value: Value

    package init(key: String, value: Value) {
      self.key = key
      self.value = value
    }
  }

  package enum Scope: Hashable, Sendable {
    /// The edit goes to the document's own layer, and must change no key that does not refer to a named one.
    case document
    /// The edit goes to the layer that defines the key, and so affects all keys that inherit from it.
    case shared
  }

  /// The most assignments in one request. Each costs a compilation.
  package static let assignmentLimit: Int = 200

  package var assignments: [Assignment]
  package var scope: Scope = .document
  package var allowsNewKeys: Bool = false
  /// False if a typed value must not refer to other keys, whose values its errors and its preview would show.
  package var allowsReferences: Bool = true

  package init(assignments: [Assignment]) { self.assignments = assignments }
}
