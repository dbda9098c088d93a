#!/usr/bin/env bash
# tier: integration
# needs: none
# 'status' and 'check' report the same health while a learner joins and members fail.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
client() { echo "http://127.0.0.1:${ports[$1]}"; }
peer() { echo "http://127.0.0.1:${ports[$1 + 4]}"; }
cluster=m0=$(peer 0),m1=$(peer 1),m2=$(peer 2)
member() { # NUMBER FLAG...
  background "m$1" "$program" server --name "m$1" --data-dir "$work/m$1" --initial-cluster "$cluster" \
    --listen-client-urls "$(client "$1")" --listen-peer-urls "$(peer "$1")" "${@:2}"
}
verdict='del(.problems) | .issues |= map(.cause)'
both() { # EXIT-CODE TEXT
  says "$1" "$2" configsync status && says "$1" "$2" configsync check &&
    same "$(configsync status -o json | jq -c ".health | $verdict")" "$(configsync check -o json | jq -c "$verdict")"
}

for n in 0 1 2; do member "$n"; done
eventually both 0 'can tolerate 1 failure'
CONFIGSYNC_ENDPOINTS=$(client 0),$(client 0),http://localhost:${ports[0]} eventually both 0 '3 of 3 members healthy'

eventually configsync member add m3 --learner --peer-urls "$(peer 3)"
eventually both 1 'has not started'
cluster+=,m3=$(peer 3)
member 3 --initial-cluster-state existing
eventually both 0 '3 of 3 voters healthy, 1 learner'
eventually says 0 learner configsync status --members
eventually says 0 learner configsync endpoint status
eventually says 0 'healthy learner' configsync endpoint health --endpoints "$(client 0),$(client 3)"

stop m2
eventually both 1 '2 of 3 voters healthy, 1 learner'
eventually both 1 "can't tolerate a failure"
stop m3
eventually both 1 "learner m3 ($(client 3)) is unreachable"
stop m1
eventually says 1 'there is no quorum' configsync check
says 2 'there is no quorum' configsync status
