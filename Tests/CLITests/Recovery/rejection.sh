#!/usr/bin/env bash
# tier: integration
# needs: none
# A rejected change stays out until an operator releases it.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

serve_plain
echo 'host: good' >db.yaml && echo 'ttl: 1' >web.yaml && publish
echo 'host: bad' >db.yaml && commit
bad=$(git rev-parse --short=9 HEAD)
says 0 'later commits are held' configsync reject HEAD --reason 'wrong host'
echo 'ttl: 2' >web.yaml && commit
says 1 "reject --undo $bad" apply
has /db/host good
has /web/ttl 1

says 1 'is not rejected' configsync reject --undo HEAD --reason mistaken
(cd "$work" && says 0 released configsync reject --undo "$bad" --reason 'the host is ready')
apply >/dev/null
has /db/host bad
has /web/ttl 2
says 0 'wrong host' configsync log --all
says 0 'the host is ready' configsync log --all
