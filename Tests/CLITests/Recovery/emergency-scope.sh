#!/usr/bin/env bash
# tier: integration
# needs: none
# A rollback says what it can't do: undo a manual write, a part of a revision, or a value that a later commit has built on.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
emergency() { configsync rollback --emergency --reason incident "$@"; }

serve_plain
printf 'host: primary\nsize: 1\n' >db.yaml && echo 'timeout: 1' >api.yaml && publish
good=$(revision_of /db/host)
change db.yaml s/primary/replica/
moved=$(revision_of /db/host)
echo 'other: 1' >api.yaml && publish
deleted=$(revision_of /api/other)
echo 'timeout: {read: 1}' >>api.yaml && echo 'url: tcp://replica' >web.yaml && publish
says 1 "'/web/url', which contains the value of '/db/host'" emergency "$moved"
says 1 "can't exist beside '/api/timeout'" emergency "$deleted"

git switch -qc topic
echo 'a: 1' >first.yaml && commit
echo 'a: 1' >second.yaml && commit
git switch -q main && git merge -q --no-ff --no-edit topic && apply >/dev/null
says 1 'To undo all of them, name revision' emergency topic

says 0 "'configsync rollback --to " emergency --to "$good"
echo 'a: 1' >waiting.yaml && commit
says 0 'commits that are not live yet' configsync rollback --to "$good"
apply >/dev/null
configsync status >/dev/null

configsync put /db/size 0 >/dev/null 2>&1
says 1 'manual writes have changed /db/size' configsync rollback --to "$good"
says 1 'manual writes have changed /db/size' emergency --to "$good"

apply >/dev/null
change db.yaml 's/size: 1/size: 2/'
grown=$(revision_of /db/size)
echo "pool: \${/db/size}" >web.yaml && publish
says 0 'That may affect /web/pool' emergency "$grown"
says 1 suspended apply
has /web/pool 1
configsync rollback "$grown" >/dev/null && apply >/dev/null
