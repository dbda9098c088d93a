#!/usr/bin/env bash
# tier: integration
# needs: none
# A member that reconciles reports a repository that it has never fetched, and remembers its source outside its data directory.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
member() { serve_plain --repo "$work/remote" "$@"; }

member
eventually says 1 'has never fetched its repository' configsync check
git init -q --bare -b main "$work/remote"
echo "size: 1" >app.yaml && commit && git push -q "$work/remote" main
eventually has /app/size 1
eventually configsync check
same "$(configsync status -o json | jq -c '[.sources[].name]')" '["acme"]'

background killed "$program" render --prefix /app/ --instance old --record-ttl 5s --out "$work/old.json"
rollout /app/ >/dev/null
says 0 saved configsync snapshot save "$work/backup"
stop killed
echo "size: 2" >app.yaml && commit && git push -q "$work/remote" main && configsync sync >/dev/null
configsync rollback --emergency --reason incident >/dev/null
# A staged file has the text before it is renamed into place.
eventually grep -qr --exclude='.*..*' incident "$work/data.reconciler"
stop server
rm -r "$work/data"
mkdir -p "$work/data/lost+found"
says 0 restored configsync snapshot restore "$work/backup" --data-dir "$work/data" \
  --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}" --initial-cluster-token restored
member --initial-cluster-token restored
eventually says 1 'lacks an emergency rollback' configsync status
says 1 'configsync resume' configsync rollback --emergency --reason 'too early'

# The instance in the backup is not missed.
instance_records() { configsync get --prefix /.configsync/consumers/ --keys-only | sed /@/d; }
missing_consumers() { { configsync status -o json || (($? == 1)); } | sed -n /consumer_missing/p; }
eventually prints_nothing instance_records
prints_nothing missing_consumers
configsync resume --reason checked >/dev/null
eventually says 1 'an emergency rollback is live' eval 'configsync sync; configsync status'
has /app/size 1

stop server
serve_plain --initial-cluster-token restored
eventually configsync source remove acme --yes --reason 'start over'
stop server
member --initial-cluster-token restored
eventually has /app/size 2
