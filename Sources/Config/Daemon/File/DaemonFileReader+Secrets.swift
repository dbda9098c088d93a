import Checkout
import KeyServices
import RecordModel

extension DaemonFileReader {
  mutating func secrets(_ value: ConfigValue) -> SecretSettings {
    var settings = SecretSettings()
    for member in members(value, "secrets") {
      switch member.key {
      case "keyFiles":
        settings.keyFiles = items(member.value, "keyFiles").compactMap {
          text($0, "each entry of keyFiles")
        }
      case "folder": settings.folder = text(member.value, "folder")
      case "repository": settings.repository = text(member.value, "repository")
      case "refresh": settings.refresh = duration(member, from: .zero) ?? settings.refresh
      case "vault":
        let fields = texts(member, required: [], optional: Vault.settingNames)
        do {
          settings.vault = try Vault(fields, environment: settings.environment)
        } catch {
          invalid(member.keySpan, error.description)
        }
      case "allowUnencrypted":
        if case .boolean(let flag) = member.value.content {
          settings.allowsUnencrypted = flag
        } else {
          invalid(member.value.span, "allowUnencrypted must be true or false")
        }
      default:
        unknown(
          member,
          among: ["allowUnencrypted", "folder", "keyFiles", "refresh", "repository", "vault"])
      }
    }
    return settings
  }
}
