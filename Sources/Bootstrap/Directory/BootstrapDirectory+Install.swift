import Crypto
import Foundation
import HostSystem
import Identity

extension BootstrapDirectory {
  /// Writes the settings, saves the state, and writes the install scripts if all settings are valid.
  func publish(_ state: inout BootstrapState) throws {
    let shared: [String] = sharedRelayPrefixes(of: state)
    for (name, text) in state.settingsFiles {
      let isNew: Bool = !has(name)
      try update(name, from: state.generated[name], to: text)
      state.generated[name] = text
      if isNew, name.hasPrefix("relays/") { try add(relayPrefixes: shared, to: name, of: state) }
    }
    state.relayPrefixes = state.relays == nil ? nil : allRelayPrefixes(of: state)
    try save(state)
    let contents: [InstallScript] = try state.machines.map { try script(for: $0, of: state) }
    let hash: String = Data(
      SHA256.hash(data: Array(contents.map { $0.text(numbered: 0) }.joined().utf8))
    ).base64EncodedString()
    if hash != state.scriptHash {
      // The time keeps the numbers growing in a directory that was restored from a backup.
      state.scriptNumber = max((state.scriptNumber ?? 0) + 1, Int(Date().timeIntervalSince1970))
      state.scriptHash = hash
      warnOfOutdatedRestoreScripts(of: state)
      try save(state)
    }
    let scripts: [(name: String, text: String)] = zip(state.machines, contents).map {
      ("install/\($0.address).sh", $1.text(numbered: state.scriptNumber ?? 0))
    }
    for (name, text) in scripts { try write(text, to: name) }
    for name in try files(in: "install")
    where name.hasSuffix(".sh") && !scripts.map(\.name).contains(name) {
      try remove(name)
    }
  }

  /// Applies the changes between two generated versions to a file that may have been edited.
  private func update(_ name: String, from previous: String?, to text: String) throws {
    let present: String = has(name) ? try read(name) : text
    let merged: String? =
      present == text
      ? text : LineMerge.merge(base: previous ?? "", edited: present, generated: text)
    try write(merged ?? text, to: merged == nil ? name + ".new" : name)
    if merged == text { try remove(name + ".new") }
    guard has(name + ".new") else { return }
    terminal.warn(
      "kept your edited '\(path(name))'; merge the changes in '\(path(name)).new', and delete that file"
    )
  }

  func script(for host: BootstrapHost, of state: BootstrapState) throws -> InstallScript {
    var names: [String] = ["ca.pem", CertificateLedger.crlName]
    var script = InstallScript(for: host, of: state)
    if script.hasMember { names += try files(in: "common") + files(in: "hosts/" + host.address) }
    if script.hasRelay { names += try files(in: "relays/" + host.address) }
    var paths: [String: String] = [:]
    for name in names {
      guard let content: Data = FileManager.default.contents(atPath: path(name)) else {
        throw FileProblem(failedTo: "read", path(name))
      }
      let installed: String = URL(fileURLWithPath: name).lastPathComponent
      try script.add(installed, content: content)
      paths[installed] = path(name)
    }
    script.revokedSerials = try ledger(of: state, now: Date()).revokedSerials().map { "\($0)" }
      .sorted()
    script.requiredFiles = try HostFiles(paths: paths).validate(with: terminal)
    for file in script.requiredFiles {
      let isPlain: Bool =
        file.hasPrefix("/etc/")
        && !SecretPath.isKeyOrToken(URL(fileURLWithPath: file).lastPathComponent)
      terminal.warn(
        "the settings of \(host.address) name \(isPlain ? file.shellWord : SecretPath.display(file)), which is not in \(root): "
          + "the script will stop unless the host has it")
    }
    return script
  }

  /// Returns the files of a subdirectory, without hidden files, backups and unmerged settings.
  private func files(in name: String) throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: path(name))
      .filter { !$0.hasPrefix(".") && !$0.hasSuffix("~") && !$0.hasSuffix(".new") }
      .sorted().map { name + "/" + $0 }
  }
}
