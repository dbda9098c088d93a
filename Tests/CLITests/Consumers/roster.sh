#!/usr/bin/env bash
# tier: slow
# needs: none
# timed: a record expires after 10 s, and a job has 2 s to record its completion
# A roster costs no write per heartbeat, doesn't grow with restarts, and shows an instance that has vanished.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

echo 'pool: 1' >api.yaml
serve && publish
# The log of faults has its own limit, and one lease.
size() { echo "$(configsync get --prefix /.configsync/consumers/ --keys-only | grep -vc /fault-) $(etcdctl lease list | tail -n +2 | wc -l)"; }
job() { configsync exec --prefix /api/ --instance "$1" --record-ttl 5s -- true 2>>"$work/job.log"; }
job cron
says 0 completed configsync get --prefix /.configsync/consumers/api/@recent/completed
for _ in {1..10}; do job cron; done
# A job that exits while its record's lease is being granted leaves that lease to expire.
has_two_keys_and_two_leases() { same "$(size)" '2 2'; }
eventually has_two_keys_and_two_leases

background web "$program" render --prefix /api/ --instance web --out "$work/web.json" --record-ttl 10s
rollout /api/ >/dev/null
renewals() { curl -s "$CONFIGSYNC_ENDPOINTS/metrics" | awk '/^grpc_server_started_total.*LeaseKeepAlive/ { n = $2 } END { print n + 0 }'; }
has_renewals() { (($(renewals) >= $1)); }
revision() { etcdctl get none -w json | jq .header.revision; }
eventually has_renewals $(($(renewals) + 1))
before=$(revision)
eventually has_renewals $(($(renewals) + 3))
same "$(revision)" "$before"

stop web
eventually says 1 consumer_missing configsync status -o json
fix=$(configsync check -o json | jq -r '.issues[0].fix' || true)
eval "${fix##*run: }" >/dev/null
says 0 Healthy configsync check
