#!/usr/bin/env bash
# tier: slow
# needs: none
# timed: a consumer has 2 s to sign off
# A relay that vanishes is a problem while one of its instances is silent, and otherwise a note. An orderly stop is none.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

# shellcheck source=Tests/CLITests/Relays/relay.sh
. "$(dirname "$0")/relay.sh"

zone() {
  start_relay zone 2 --prefix /app/ --record-ttl 5s
  eventually says 0 '"missing"' configsync get /.configsync/consumers/app/@relays/zone
  eventually says 0 '"running"' configsync status -o json
}
vanish() {
  stop zone
  eventually says 1 relay_missing configsync status -o json
}

serve
echo 'size: 1' >app.yaml
publish
background direct "$program" render --prefix /app/ --out "$work/app.json"
rollout /app/
zone
list=$(etcdctl get --prefix --keys-only /.configsync/consumers/app/@relays/ | grep '[.]relays$')
says 1 'is running' configsync relay retire zone
says 1 reserved configsync del "$list"
says 1 reserved configsync del --prefix /.configsync/consumers/app/@relays/
via zone background relayed "$program" render --prefix /app/ --instance relayed --out "$work/relayed.json"
rollout /app/ --at-least 2
eventually says 0 '"name":"relayed"' etcdctl get --prefix /.configsync/consumers/app/@recent/
vanish
eventually says 2 zone configsync wait "$(git rev-parse HEAD)" --consumers /app/ --timeout 3
zone
rollout /app/ --at-least 2
ends relayed 0 TERM
eventually says 0 left configsync get /.configsync/consumers/app/@recent/left
ends zone 0 TERM
eventually says 0 '' configsync status
zone
stop zone
eventually says 0 'relay zone has stopped reporting' configsync status
says 1 "no relay 'zoen'" configsync relay retire zoen
says 0 'retired relay zone' env -u CONFIGSYNC_ENDPOINTS "$program" relay retire zone --endpoints "$CONFIGSYNC_ENDPOINTS"
status_of_zone() { configsync status | sed -n /zone/p; }
prints_nothing status_of_zone
