import Foundation
import SwiftASN1
import Testing

@testable import Identity

struct RenewalTests {
  @Test(arguments: [
    (1, 0, true), (1, 19, true), (1, 21, false), (1, 25, false), (7, 0, true), (30, 599, true),
    (30, 601, false), (90, 0, false),
  ])
  func aShortLivedCertificateIsOnScheduleUntilItsLastSixth(
    days: Int, ageInHours: Int, expected: Bool
  ) throws {
    let now = Date()
    let pem: String = try PrivateAuthority.create("acme", days: days, now: now).certificate
    let certificate: ParsedCertificate = try TLSFiles.certificates(in: Array(pem.utf8), path: "")
      .valid[0]
    #expect(
      ExpiryWarning.isOnSchedule(certificate, now: now + Double(ageInHours) * 3600) == expected)
  }

  @Test func aCRLNumberGrowsBeyond64BitsButNotBeyond20Bytes() throws {
    func largest(bytes: Int) throws -> CRLNumber {
      try CRLNumber(der: DERBytes.node(.integer, [0] + repeatElement(0xff, count: bytes))[...])
    }
    #expect(try largest(bytes: 8).description == String(UInt64.max))
    #expect(try largest(bytes: 8).next?.description == "0x010000000000000000")
    #expect(try largest(bytes: 8) < largest(bytes: 9))
    #expect(try largest(bytes: 20).next == nil)
  }
}
