#!/usr/bin/env bash
# Runs one scenario of Tests/CLITests against a binary that is already built. Scripts/test.py runs them through this script too.
#
# usage: scenario.sh NAME [CONFIGSYNC [PORT...]]      e.g. Scripts/scenario.sh Consumers/exec
#
# CONFIGSYNC defaults to $TESTED_PROGRAM, then to the debug build. Without ports, eight free ones are picked.
# PATIENCE=20 makes a failing scenario give up after 20 seconds instead of 240.
set -euo pipefail
project=$(realpath "$(dirname "$0")/..")
name=${1:-}
name=${name%.sh}
program=${2:-${TESTED_PROGRAM:-$(swift build --package-path "$project" --show-bin-path)/configsync}}
ports=("${@:3}")

# Files that scenarios only source have no shebang.
names=$(cd "$project/Tests/CLITests" && awk 'FNR == 1 && /^#!/ { print FILENAME }' ./*/*.sh | sed 's,^\./,,; s,\.sh$,,')
if ! grep -qxF -- "$name" <<<"$names"; then
  printf "scenario: unknown name '%s'. The scenarios are:\n%s\n" "$name" "$names" >&2
  exit 2
fi
if [ ! -x "$program" ]; then
  echo "scenario: $program does not exist: run 'make build'" >&2
  exit 2
fi

# The range is below Linux's ephemeral ports, so an outgoing connection can't take a port before its server does.
free_ports() {
  python3 - <<'END'
import random, socket
found = []
for port in random.sample(range(10_000, 32_768), 1_000):
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            continue
    found.append(port)
print(*found[:8])
END
}
[ ${#ports[@]} -gt 0 ] || read -ra ports < <(free_ports)

# Scenarios pass these to their own functions. Other programs export some of them, as perf and conda-build do PREFIX.
unset AS AT AUTHOR BINARY CURL_FLAGS FOLDERS KIND LEASE PIN PREFIX RELAY_NAME REPAIR REPLY_FILE SCHEME SETTINGS SOURCE

tools=$project/.build-etcd
export PATH=$tools/clients/secrets/bin:$tools/vault/bin:$tools/traefik/bin:$tools/consul/bin:$tools/helm/bin:$tools/prometheus/usr/bin:$PATH:/usr/sbin
# Scenarios change directory, so the path must be absolute. Standard input is an empty pipe, never a terminal.
exec bash "$project/Tests/CLITests/$name.sh" "$(realpath -s "$program")" "${ports[@]}" < <(:)
