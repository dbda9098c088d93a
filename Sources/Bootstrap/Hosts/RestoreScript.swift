import ConfigModel
import Foundation
import HostSystem

/// A shell script that replaces one host's data with a snapshot, installs its files, and starts its units.
///
/// The snapshot is part of the script, in lines that the shell decodes one at a time. The host changes only
/// once the script has been read completely, and the snapshot has been verified and restored beside the old data.
struct RestoreScript {
  /// The size of the pieces in which the snapshot is written, so that neither side holds all of it in memory.
  private static let pieceBytes: Int = 3 << 18
  private static let defaultDataDirectory: String = "/var/lib/configsync/member"

  let install: InstallScript
  let token: String
  /// The settings of the host's member; nil if it runs only a relay.
  let member: UnitSettings?

  /// - Parameter number: see `InstallScript.text(numbered:)`.
  func write(to path: String, snapshot: String, numbered number: Int) throws {
    let file = try StagedFile(Array(head(numbered: number).utf8), creating: path)
    let output = try FileHandle(forWritingTo: URL(fileURLWithPath: file.path))
    try output.seekToEnd()
    let input = try FileHandle(forReadingFrom: URL(fileURLWithPath: snapshot))
    while member != nil, let piece: Data = try input.read(upToCount: Self.pieceBytes),
      !piece.isEmpty
    {
      try output.write(contentsOf: Data("{ receive '\(piece.base64EncodedString())'; }\n".utf8))
    }
    try output.write(contentsOf: Data("{ restore; }\n".utf8))
    try output.close()
    try file.commit()
  }

  private func head(numbered number: Int) -> String {
    let flags: [String] = ["name", "initial-advertise-peer-urls", "initial-cluster"].map {
      "--\($0) \(Quoting.shell(member?.setting($0) ?? ""))"
    }
    let data: String = member?.setting("data-dir") ?? Self.defaultDataDirectory
    return """
      #!/bin/sh
      # Restores \(install.subject). Run it once, as root on that host.
      # It contains private keys and a snapshot. 'configsync bootstrap finish' deletes it.
      \(install.definitions(numbered: number))

      token=\(token)
      data=\(Quoting.shell(member == nil ? "" : URL(fileURLWithPath: data).path))

      restore_snapshot() {
        setpriv --reuid configsync --regid configsync --clear-groups \\
          configsync snapshot restore "$work/snapshot" --data-dir "$work/member" --initial-cluster-token $token \\
          \(flags.joined(separator: " "))
      }

      \(Self.functions)

      { prepare </dev/null; }

      """
  }

  private static let functions: String = #"""
    check_settings() {
      [ "$1" = member.env ] && [ -e "$etc/$1" ] || return 0
      previous=$(cat "$record/$1.sha256" 2>/dev/null) || return 0
      holds "$1" "$previous" || holds "$1" "$(decode "$2" | checksum)" \
        || fail "$etc/$1 was edited here, so it can't get the new token: delete it, and run this script again"
    }

    prepare() {
      umask 077
      check_all
      if [ -e "$record/$token" ] || { [ -e "$data.before-$token" ] && [ -e "$data" ]; }; then
        fail "this script has already run here, and a second run would discard the writes since then"
      fi
      [ -n "$data" ] || return 0
      each_file check_settings
      if [ -L "$data" ] || mountpoint -q "$data"; then
        fail "$data is a link or a mount point, so it can't be moved aside: use a directory below it as CONFIGSYNC_DATA_DIR"
      fi
      [ -d "${data%/*}" ] || install -d -o configsync -g configsync -m 700 "${data%/*}"
      work=$data.restoring
      rm -rf "$work"
      trap 'rm -rf "$work"' EXIT
      mkdir "$work"
    }

    receive() { decode "$1" >>"$work/snapshot" || fail "can't write the snapshot to $work"; }

    restore() {
      if [ -n "$data" ]; then
        chown -R configsync:configsync "$work"
        output=$(cd / && restore_snapshot 2>&1) || fail "$output"
      fi
      # shellcheck disable=SC2086  # A list of words.
      systemctl stop $units
      install_all
      if [ -n "$data" ]; then
        if [ -e "$data" ]; then
          mv "$data" "$data.before-$token"
          say "kept the old data in $data.before-$token"
        fi
        mv "$work/member" "$data"
        sync "${data%/*}"
      fi
      systemctl unmask --quiet configsync.service configsync-run.service configsync-relay.service configsync-backup.timer
      touch "$record/$token"
      sync $record
      say "restored; starting the services"
      start_units
    }
    """#
}
