import Compiler
import ConfigModel
import Foundation
import GitSource
import Reconciler

/// The places in a clone's access.yaml and configsync.yaml files that name a user.
struct UserMentions {
  private let user: String
  private let addresses: [String]
  /// The values of the settings files of all sources; nil outside a clone.
  private let files: [ConfigValue]?

  /// - Parameter addresses: the user's email addresses.
  init(of user: String, addresses: [String], in clone: String) {
    self.user = user
    self.addresses = addresses.map { $0.lowercased() }
    // A lockout must not depend on the clone, so anything unreadable is reported as unchecked.
    files = try? GitRepository(clone).workingTree().files.filter {
      [Settings.fileName, Settings.accessFileName].contains(
        URL(fileURLWithPath: $0.path).lastPathComponent)
    }.compactMap { try readYAML($0.bytes(), named: $0.path).value }
  }

  /// Returns the edits that remain to be made in Git.
  ///
  /// - Parameter bindings: the user's roles from the applied access.yaml files, which may be in other repositories.
  func steps(bindings: [ManagedRoles.Conflict]) -> [String] {
    var steps: [String] = []
    var roles: Set<String> = []
    var elsewhere: [String] = []
    for binding in (files ?? []).flatMap({ Self.items(of: $0["bindings"]) }) {
      guard case .string(let role)? = binding["role"]?.content else { continue }
      for item in Self.items(of: binding["identities"]) {
        guard case .string(let identity) = item.content else { continue }
        if identity == user {
          roles.insert(role)
          steps.append("Remove the binding to \(role) at \(item.span.fileAndLine).")
        } else if let own = AccessNames.certified(user),
          let other = AccessNames.certified(identity),
          own.name == other.name
        {
          elsewhere.append(
            "\(identity) still has the role \(role) at \(item.span.fileAndLine). If that is the same person, "
              + "repeat this with the --dir of the cluster '\(other.cluster)'.")
        }
      }
    }
    for binding in bindings {
      steps += binding.roles.filter { !roles.contains($0) }.map {
        "Remove the binding to \($0) from the access.yaml of the source \(binding.source)."
      }
    }
    return steps + elsewhere + authorSteps
  }

  /// Splits an identity from `bootstrap user add`; nil for any other.
  private var authorSteps: [String] {
    guard let files, !files.isEmpty else {
      return [
        "Check 'owners' and 'onCall' in Git. To find the entries, repeat this in a clone, with --email."
      ]
    }
    let entries: [(setting: String, value: ConfigValue)] = ["owners", "onCall"].flatMap { setting in
      files.flatMap { Self.items(of: $0[setting]) }.map { (setting, $0) }
    }
    guard !addresses.isEmpty || entries.isEmpty else {
      return ["Check 'owners' and 'onCall' in Git. To find the entries, repeat this with --email."]
    }
    return entries.compactMap { setting, value in
      guard case .string(let address) = value.content, addresses.contains(address.lowercased())
      else { return nil }
      return "Remove \(address) from '\(setting)' at \(value.span.fileAndLine)."
    }
  }

  /// Returns a list's items, those of all lists in a map, or a single value.
  private static func items(of value: ConfigValue?) -> [ConfigValue] {
    switch value?.content {
    case .sequence(let items)?: items
    case .map(let members)?: members.flatMap { items(of: $0.value) }
    default: value.map { [$0] } ?? []
    }
  }
}
