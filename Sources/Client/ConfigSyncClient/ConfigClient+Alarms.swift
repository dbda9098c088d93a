import EtcdProtos
import GRPCCore
import SwiftProtobuf

extension ConfigClient {
  /// Clears the alarm `NOSPACE` of all members. A member that is still above its quota raises it again.
  ///
  /// - Returns: the ids of the members that had the alarm.
  package func disarmSpaceAlarms() async throws -> [UInt64] {
    let raised: [Etcdserverpb_AlarmMember] = try await alarm(.with { $0.action = .get })
    let members: [UInt64] = raised.filter { $0.alarm == .nospace }.map(\.memberID)
    for member in members {
      _ = try await alarm(
        .with { request in
          request.action = .deactivate
          request.memberID = member
          request.alarm = .nospace
        })
    }
    return members
  }

  private func alarm(
    _ request: Etcdserverpb_AlarmRequest
  ) async throws -> [Etcdserverpb_AlarmMember] {
    try await repeatable { [self] connection in
      let client = Etcdserverpb_Maintenance.Client(wrapping: connection.client)
      return try await client.alarm(request, options: options).alarms
    }
  }
}
