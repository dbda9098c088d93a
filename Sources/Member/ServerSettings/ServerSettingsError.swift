/// An invalid or unsupported setting of a member. The description may quote the user's input.
package struct ServerSettingsError: Error, CustomStringConvertible {
  package let description: String

  init(_ description: String) { self.description = description }
}
