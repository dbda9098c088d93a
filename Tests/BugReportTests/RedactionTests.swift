import BugReport
import Testing

struct RedactionTests {
  @Test(arguments: [
    "CONFIGSYNC_PASSWORD=canary", "export CONFIGSYNC_USER='ada:canary'\r\n", "# was canary",
    "CONFIGSYNC_FLAGS=--password canary", "OTHER=canary", "name: a # canary", "name: # canary",
    "  - {name: a, password: canary}", "git: {password: canary}", "token: |\n  canary",
    "url: https://ada:canary@example.com/a", "url: https://ada:a/b@canary@example.com",
    "CONFIGSYNC_NOTIFY_URL=https://example.com/hooks/canary", "url: https://example.com?k=canary",
    "url: https://example.com/hook?to=a@canary", "password: |\n  a: canary", "Cookie: canary",
    "\u{feff}ETCD_ROOT_PASSWORD = canary", "- name: AWS_SECRET_ACCESS_KEY\n  value: canary",
    "extraEnvVars: [{name: DSN, value: canary}]",
  ])
  func aSecretIsHidden(_ text: String) {
    var redaction = Redaction()
    let settings = redaction.settings(text)
    #expect(!redaction.text(settings).contains("canary"))
  }

  @Test func onlyASecretVariableIsHiddenInLogs() {
    var redaction = Redaction()
    let text = redaction.settings(
      "- name: LEVEL\n  value: warning\n- name: A_TOKEN\n  value: canary")
    #expect(!text.contains("warning"))
    #expect(redaction.text("warning about canary") == "warning about (hidden)")
  }

  @Test(arguments: [
    "ran --user root:canary", "ran --password 'a canary'", #"{"Password": "a \" canary"}"#,
    "Authorization: Basic canary", "sent access_token=canary\r",
  ])
  func aNamedPasswordIsHiddenInLogs(_ line: String) {
    let text = Redaction().text("before\n\(line)\ninvalid auth token: retrying")
    #expect(!text.contains("canary"))
    #expect(text.hasPrefix("before\n") && text.hasSuffix("invalid auth token: retrying"))
  }

  @Test func otherSettingsStay() {
    let text = """
      CONFIGSYNC_INITIAL_CLUSTER=a=http://10.0.0.1:2380,b=http://10.0.0.2:2380
      CONFIGSYNC_KEY_FILE=/etc/configsync/a.key
      sources:
        - name: payments

      """
    var redaction = Redaction()
    let settings = redaction.settings(text)
    #expect(redaction.text(settings) == text)
  }

  @Test(arguments: ["USER=reconciler:canary", "FLAGS=--user ada:canary", "PASSWORD='canary' # old"])
  func aHiddenSettingIsHiddenInLogs(_ line: String) {
    var redaction = Redaction()
    _ = redaction.settings("CONFIGSYNC_" + line)
    #expect(redaction.text("reconciler tried canary") == "reconciler tried (hidden)")
  }
}
