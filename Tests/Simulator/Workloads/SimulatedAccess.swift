import Reconciler
import RecordModel
import Store
import StoreModel

extension StoredAccess {
  /// The users and roles of a simulated member.
  init(_ auth: AuthState) {
    self.init()
    revision = auth.version.revision
    for (name, permissions) in auth.roles {
      roles[name.description] = [:]
      for permission in permissions {
        let (key, end) = permission.range.wire
        roles[name.description]?[KeySpan(key: key, rangeEnd: end)] = .init(permission.kind)
      }
    }
    for (name, user) in auth.users {
      let name = ExactText(name.description)
      users.insert(name)
      for role in user.roles { members[role.description, default: []].insert(name) }
    }
  }
}

extension AccessPolicy.Right {
  fileprivate init(_ kind: Permission.Kind) {
    switch kind {
    case .read: self = .read
    case .write: self = .write
    case .readWrite: self = .readwrite
    }
  }
}

extension Permission.Kind {
  fileprivate init(_ right: AccessPolicy.Right) {
    switch right {
    case .read: self = .read
    case .write: self = .write
    case .readwrite: self = .readWrite
    }
  }
}

extension Store.AccessEdit {
  init(_ edit: StoreModel.AccessEdit) {
    self.init(revision: edit.revision, changes: edit.changes.map(AuthChange.init))
  }
}

extension AuthChange {
  fileprivate init(_ change: AccessChange) {
    switch change {
    case .addUser(let user): self = .addUser(AuthName(user.description), passwordHash: nil)
    case .giveRole(let role, let user):
      self = .giveRole(AuthName(role), to: AuthName(user.description))
    case .takeRole(let role, let user):
      self = .takeRole(AuthName(role), from: AuthName(user.description))
    case .addRole(let role): self = .addRole(AuthName(role))
    case .deleteRole(let role): self = .deleteRole(AuthName(role))
    case .grant(let range, let right, let role):
      let range = KeyRange(key: range.start, rangeEnd: range.wireEnd)
      self = .grant(Permission(.init(right), range), to: AuthName(role))
    case .revoke(let range, let role):
      self = .revoke(KeyRange(key: range.start, rangeEnd: range.wireEnd), from: AuthName(role))
    }
  }
}
