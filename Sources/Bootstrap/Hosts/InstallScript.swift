import Checkout
import Compiler
import ConfigModel
import Foundation

/// A shell script that installs one host's files for the packaged units, and starts the units.
///
/// It works from standard input, so no copy of its keys remains on the host. It does nothing until
/// it has been read completely. Running it again replaces only files that are unchanged since its
/// previous run, and restarts nothing.
struct InstallScript {
  /// The total size of a host's files. More is refused, since it is probably there by mistake.
  private static let maximumBytes: Int = 4 << 20

  private let host: BootstrapHost
  private let state: BootstrapState
  private var files: [(name: String, content: Data)] = []
  /// The files that the host must already have.
  var requiredFiles: [String] = []
  /// The serial numbers in the script's CRL. A host refuses a script that lacks one that it has installed.
  var revokedSerials: [String] = []

  var hasMember: Bool { state.hosts.contains(host) }
  var hasRelay: Bool { state.relays?.contains { $0.address == host.address } == true }

  init(for host: BootstrapHost, of state: BootstrapState) {
    self.host = host
    self.state = state
  }

  /// Adds a file for `/etc/configsync`. It replaces an earlier file of the same name.
  mutating func add(_ name: String, content: Data) throws {
    guard name.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._-]*/) != nil else {
      throw OperationError(
        .refused,
        "can't install '\(TerminalText.line(name))': use only letters, digits, '.', '-' and '_' in its name"
      )
    }
    files = files.filter { $0.name != name } + [(name, content)]
    guard files.map(\.content.count).reduce(0, +) <= InstallScript.maximumBytes else {
      throw OperationError(
        .refused, "the files for \(host) exceed \(InstallScript.maximumBytes) bytes")
    }
  }

  /// - Parameter number: a host refuses a script with a lower number than the last one that it ran.
  func text(numbered number: Int) -> String {
    """
    #!/bin/sh
    # Installs \(subject). Run it as root on that host.
    # It contains private keys. Don't edit it: 'configsync bootstrap' writes it again.
    \(definitions(numbered: number))

    { main; }

    """
  }

  var subject: String {
    "the \(hasMember ? "member" : "relay") \(host.name) of the configsync cluster \(state.name)"
  }

  /// Returns the script's variables and functions, which a `RestoreScript` uses too.
  func definitions(numbered number: Int) -> String {
    let calls: [String] = files.map { "  \"$1\" \($0.name) '\($0.content.base64EncodedString())'" }
    let checks: [String] = requiredFiles.map { "  require " + Quoting.shell($0) }
    let units: [String] =
      (hasMember
        ? ["configsync.service", "configsync-run.service", "configsync-backup.timer"] : [])
      + (hasRelay ? ["configsync-relay.service"] : [])
    return """
      set -eu
      host='\(host.address)'
      identity='\(host.name) of the cluster \(state.name) (\(state.token))'
      phase=\(state.phase.rawValue)
      number=\(number)
      units='\(units.joined(separator: " "))'
      revoked='\(revokedSerials.joined(separator: " "))'

      each_file() {
      \(calls.joined(separator: "\n"))
      }

      check_required_files() {
      \(checks.isEmpty ? "  :" : checks.joined(separator: "\n"))
      }

      \(InstallScript.functions)
      """
  }

  private static let functions: String = #"""
    etc=/etc/configsync
    # Holds the host's identity, and the checksum of each file as it was last installed.
    record=$etc/.bootstrap

    say() { echo "$host: $*"; }
    fail() { say "$*. Nothing was changed." >&2 && exit 1; }
    checksum() { sha256sum | cut -d ' ' -f 1; }
    decode() { printf %s "$1" | base64 -d; }
    holds() { [ -f "$etc/$1" ] && [ "$(checksum <"$etc/$1")" = "$2" ]; }
    require() { (cd $etc && [ -e "$1" ]) || fail "the settings name $1, which does not exist"; }

    check_host() {
      [ "$(id -u)" = 0 ] || fail "run this script as root"
      if [ ! -d $etc ] || ! systemctl cat configsync-backup.timer >/dev/null 2>&1; then
        fail "install or upgrade the configsync package first"
      fi
      if [ -f $record/identity ]; then
        [ "$(head -n 1 $record/identity)" = "$identity" ] \
          || fail "this machine is $(head -n 1 $record/identity), but the script is for $identity"
      elif systemctl is-active --quiet configsync; then
        fail "a member that 'configsync bootstrap' did not install is running here"
      elif [ $phase != running ] && [ -e /var/lib/configsync/member/identity ]; then
        fail "/var/lib/configsync/member has the data of another cluster: move it away"
      fi
    }

    check_file() {
      wanted=$(decode "$2" | checksum)
      # The serial numbers that were installed as revoked, for each CA.
      [ "$1" != ca.pem ] || revocations=$record/revoked-$wanted
      [ -e "$etc/$1" ] && ! holds "$1" "$wanted" || return 0
      case $1 in
        master.key) fail "$etc/$1 is another key, and is never replaced" ;;
        ca.crl)
          previous=$(cat "$record/$1.sha256" 2>/dev/null) || return 0
          holds "$1" "$previous" || [ "$wanted" = "$previous" ] \
            || fail "$etc/$1 was replaced manually, so the new revocations can't be installed: delete it, and run this script again"
          ;;
      esac
    }

    check_revocations() {
      known=$(cat "$revocations" 2>/dev/null) || return 0
      for serial in $known; do
        case " $revoked " in
          *" $serial "*) ;;
          *) fail "this script is outdated, and would undo a revocation. To get a current one, run 'configsync cert revoke --serial $serial' and 'configsync bootstrap', both with --dir" ;;
        esac
      done
    }

    check_number() {
      [ "$number" -ge "$(cat $record/number 2>/dev/null || echo 0)" ] \
        || fail "this script is older than the one that was last run here. Use the current one, or write a new one with 'configsync bootstrap --renew --dir DIRECTORY'"
    }

    install_file() {
      wanted=$(decode "$2" | checksum)
      previous=$(cat "$record/$1.sha256" 2>/dev/null || true)
      if [ -e "$etc/$1" ] && ! holds "$1" "$wanted"; then
        if [ -z "$previous" ]; then
          cp -p "$etc/$1" "$record/$1.original"
        elif ! holds "$1" "$previous"; then
          [ "$wanted" != "$previous" ] || return 0
          say "kept $etc/$1, which was edited here; delete it to get the new version" >&2
          kept="$kept $1"
          return 0
        fi
      fi
      holds "$1" "$wanted" || changed="$changed $1"
      decode "$2" >$record/next
      # The services can read their settings and keys, but can't change them.
      chown root:configsync $record/next
      chmod 640 $record/next
      sync $record/next
      mv $record/next "$etc/$1"
      echo "$wanted" >"$record/$1.sha256"
    }

    check_all() {
      check_host
      each_file check_file
      check_revocations
      check_number
      check_required_files
    }

    install_all() {
      changed=
      kept=
      mkdir -p $record
      echo "$number" >$record/next
      mv $record/next $record/number
      # Scripts without a number compare the whole file, so the second line stops them.
      printf '%s\n(installed by a newer script)\n' "$identity" >$record/next
      mv $record/next $record/identity
      echo "$revoked" >$record/next
      mv $record/next "$revocations"
      each_file install_file
      sync $record $etc
    }

    start_units() {
      # shellcheck disable=SC2086  # A list of words.
      systemctl enable --quiet $units
      # A new member is ready only once the other hosts run, too.
      # shellcheck disable=SC2086
      systemctl start --no-block $units
    }

    main() {
      umask 077
      check_all
      install_all
      if ! systemctl is-active --quiet "${units%% *}"; then
        say "installed; starting the services"
      elif [ -n "$changed" ]; then
        say "updated$changed"
        case "$changed " in
          *".env "* | *" run.yaml "*) say "changed settings take effect at the next restart" ;;
        esac
      elif [ -n "$kept" ]; then
        say "not updated:$kept"
      else
        say "up to date"
      fi
      start_units
    }
    """#
}
