import ConfigModel
import Testing

@testable import Compiler

struct SOPSRecipientsTests {
  private static func encrypted(for recipients: String...) -> String {
    "password: ENC[AES256_GCM,data:AA==,iv:AA==,tag:AA==,type:str]\nsops:\n  age:\n"
      + recipients.map { "    - recipient: \(key(of: $0))\n" }.joined()
  }

  private static func key(of name: String) -> String {
    "age1" + String(repeating: name, count: 58)
  }

  @Test(
    arguments: [
      (["db.yaml": encrypted(for: "q")], true), (["db.yaml": encrypted(for: "q", "p")], false),
      (["db.yaml": encrypted(for: "q", "p", "z")], false),
      (["renamed.yaml": encrypted(for: "q")], true),
      ([".sops.yaml": "creation_rules: [{age: \(key(of: "q"))}]"], true),
      ([".sops.yaml": "creation_rules: [{age: '\(key(of: "q")),\(key(of: "p"))'}]"], false),
    ] as [([String: String], Bool)])
  func aRestoredFileMayNotRegainARecipient(current: [String: String], regains: Bool) {
    let restored: SourceTree = treeWithIDs(["db.yaml": Self.encrypted(for: "q", "p")])
    #expect(
      SOPSRecipients.filesThatRegainOne(in: restored, since: treeWithIDs(current))
        == (regains ? ["db.yaml"] : []))
  }
}
