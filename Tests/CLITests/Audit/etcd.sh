#!/usr/bin/env bash
# tier: slow
# needs: etcd
# The audit trail on a real etcd, whose watches don't say when they have delivered all past changes.
# shellcheck source=Tests/CLITests/Audit/audit.sh
source "${0%/*}/audit.sh"
serve_etcd --max-txn-ops 128
make_history --allow-unencrypted-secrets
check_before_compaction
says 1 'is not in any commit record' elsewhere history /api/unknown
compact_all
check_after_compaction
write_sources 'allowUnencrypted: true'
background daemon "$program" run --config "$work/sources.yaml" --listen-console "$CONSOLE"
check_console

# A new console learns from the head's record alone that a removed key had a secret.
git rm -q db.yaml && git commit -qm 'No secret' && configsync sync
eventually answers 'key?key=/db/password' .live null
stop daemon
background daemon "$program" run --config "$work/sources.yaml" --listen-console "$CONSOLE"
eventually answers "key?key=/db/password&at=$(revision_of /elsewhere)" .value '{"sealed":true}'
