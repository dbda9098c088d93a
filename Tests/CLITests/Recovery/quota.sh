#!/usr/bin/env bash
# tier: slow
# needs: none
# An emergency rollback works at a full quota.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

serve_plain --quota-backend-bytes 1000000
echo 'size: 1' >app.yaml
publish
change app.yaml s/1/2/
is_full() { ! head -c 200000 /dev/urandom | base64 | etcdctl put "/filler/$RANDOM"; }
eventually is_full
says 0 live: configsync rollback --emergency --reason 'two is too many'
has /app/size 1
eventually is_full
says 1 'exceeded its quota' configsync status
