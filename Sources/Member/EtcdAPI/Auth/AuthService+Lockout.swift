import Cluster
import GRPCServer
import Store

extension AuthService {
  /// Attempts at a lockout while other clients change permissions. After them the call fails without effect.
  private static let lockoutAttempts: Int = 8

  /// Locks a user out. Repeating it is no error.
  ///
  /// Neither `root` nor the caller can be locked, so an administrator always remains.
  func lock(_ name: AuthName, _ session: Session) async throws {
    for _ in 0..<AuthService.lockoutAttempts {
      let (state, rights) = try await state(session)
      try rights.checkRoot()
      // A rebuilt cluster gets its lockouts back while it is still closed.
      let admin: AuthName? = state.isEnabled ? nil : base.options.initialAdmin.map { AuthName($0) }
      guard state.isEnabled || admin != nil else { throw StoreError.auth(.authDisabled) }
      let caller: Caller = try await session.caller()
      guard ![.root, caller.user?.folded, admin?.folded].contains(name.folded) else {
        throw GRPCStatus(
          .failedPrecondition,
          "configsync: you can't lock out yourself or the user 'root': an administrator must remain"
        )
      }
      let edit: AccessEdit = state.lockout(of: name)
      let outcome: Outcome = try await session.propose(.publish(Transaction(success: []), edit))
      if case .transaction(let result) = try outcome.result.get(), result.hasSucceeded { return }
    }
    throw GRPCStatus(
      .aborted, "configsync: other clients keep changing permissions; the user was not locked out")
  }
}

extension Session {
  /// Throws if the caller is locked out, which also closes its watch streams.
  func checkNotLockedOut() async throws(StoreError) {
    // A caller that can't be identified was refused for that.
    guard let caller = try? await caller(), member.store.auth.bars(caller) else { return }
    throw .auth(.permissionDenied)
  }
}
