#!/usr/bin/env bash
# tier: quick
# needs: none
# A variable that once chose the repository or the branch is an error, unless a flag has replaced it.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
echo 'a: 1' >app.yaml && commit
member=(server --data-dir "$work/data" --listen-client-urls "$CONFIGSYNC_ENDPOINTS" --listen-peer-urls "http://127.0.0.1:${ports[1]}")

CONFIGSYNC_BRANCH=release says 2 'set CONFIGSYNC_REV' configsync run
CONFIGSYNC_SOURCE=$PWD says 2 'pass --repo' configsync "${member[@]}"
CONFIGSYNC_SOURCE_BRANCH=release says 2 'pass --rev' configsync "${member[@]}" --repo .

CONFIGSYNC_SOURCE=other CONFIGSYNC_SOURCE_BRANCH=release serve_plain --repo "$PWD" --rev main
eventually has /app/a 1
