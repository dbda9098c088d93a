#!/usr/bin/env bash
# tier: slow
# needs: release-0.13
# A reconciler of 0.13.0, which RELEASE_0_13 names, stops before it writes to a source with `only`. Its relay and consumers keep working.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
previous() { "${RELEASE_0_13:?is the binary of 0.13.0}" "$@"; }
says 0 'configsync 0.13.0' previous --version

# Prints the keys, and the revisions that the source has written.
state() {
  configsync get --prefix /production/ -o json
  configsync get --prefix /staging/ -o json 2>/dev/null
  configsync log -o json | jq -c 'map(.revision)'
  configsync get /.configsync/sources/acme/head
}
has_rendered() { same "$(jq .replicas "$work/$1.json")" "$2"; }
set_replicas() {
  echo "replicas: $1" | tee staging/api.yaml >production/api.yaml
  commit
}

# Checks that both commands of 0.13.0 report an error, and leave a waiting commit alone.
stops() { # EXIT_CODE MESSAGE
  local before
  before=$(state)
  says "$1" "$2" previous apply --repo .
  says "$1" "$2" previous apply --repo . --source acme
  : >"$work/previous.log"
  background previous "$RELEASE_0_13" run --repo . --interval 1s
  logs previous "$2"
  ends previous 0 TERM
  same "$(state)" "$before"
}

mkdir staging production
serve_plain

# A source that is created with `only`.
set_replicas 1
says 0 '1 applied' configsync apply --repo . --only /production/
set_replicas 2
stops 1 'needs configsync 0.14.0'
has /production/api/replicas 1

relay=http://127.0.0.1:${ports[2]}
background relay "$RELEASE_0_13" relay --name previous --prefix /production/ --data-dir "$work/relay" --listen-client-urls "$relay"
background direct "$RELEASE_0_13" render --prefix /production/api/ --instance direct --out "$work/direct.json"
background relayed "$RELEASE_0_13" render --prefix /production/api/ --instance relayed --out "$work/relayed.json" --endpoints "$relay"
for name in direct relayed; do eventually has_rendered $name 1; done
says 0 '1 applied' configsync apply --repo . --only /production/
for name in direct relayed; do eventually has_rendered $name 2; done
says 0 '2 of 2' configsync wait HEAD --consumers /production/ --at-least 2 --timeout "${PATIENCE:-240}"

# A whole source that 0.13.0 has created, right after `source set`: no revision has the new entries yet.
says 0 removed configsync source remove acme --yes --reason 'Start again' --keep-keys
says 0 '1 applied' previous apply --repo .
says 0 'next run' configsync source set acme --only /production/ --reason 'Split the source'
set_replicas 3
stops 2 corrupt

# The same source, after the change has been applied, and after a later commit.
git reset -q --hard HEAD~
configsync apply --repo . --only /production/ >>"$work/commands.log"
set_replicas 4
stops 2 corrupt
says 0 '1 applied' configsync apply --repo . --only /production/
for name in direct relayed; do eventually has_rendered $name 4; done
set_replicas 5
stops 1 'needs configsync 0.14.0'
has /staging/api/replicas 2
