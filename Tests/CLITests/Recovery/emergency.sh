#!/usr/bin/env bash
# tier: integration
# needs: none
# An emergency rollback needs no Git, and holds the source until its branch agrees.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
emergency() { (cd "$work/tmp" && configsync rollback --emergency --reason 'incident 7' "$@"); }

serve
printf 'port: "80"\nid: 5\nold: 1\n' >api.yaml
seal api.yaml password first-secret
publish
good=$(revision_of /api/port)
says 1 'no earlier commit' emergency
printf 'port: 0\nid: "5"\nnew: 1\n' >api.yaml
seal api.yaml password second-secret
commit
background run "$program" run --repo . --secret-key "$key" --interval 1s
eventually has /api/port 0
configsync put /api/foreign kept

says 0 'live: revision' emergency
grep -q 'restores the type of /api/id' "$work/commands.log"
grep -q 'the earlier secret of /api/password returns' "$work/commands.log"
has /api/password first-secret
has /api/foreign kept
has .type:/api/port string
says 1 'no key' configsync get /api/new
same "$(revision_of /api/old)" "$(revision_of /api/password)"
says 0 'already have the values' emergency
says 1 'emergency rollback' configsync status
says 1 'emergency rollback' configsync wait HEAD
says 0 'incident 7' configsync log -n 1
says 0 '[emergency rollback by' configsync blame /api/port
says 1 'add --force' configsync resume --reason 'too early'

# Another team's commit still has the bad values, so it goes live only with the revert.
restored=$(revision_of /api/port)
echo 'size: 1' >cache.yaml
commit
advised=$(configsync status | grep -oE 'rollback [0-9]+' | head -n 1) || true
configsync rollback "${advised#* }" >/dev/null
eventually has /cache/size 1
same "$(revision_of /api/port)" "$restored"
eventually configsync status

# A second responder must not undo the rollback by accident.
says 1 'itself a rollback' emergency

# A false alarm.
says 0 '- /cache/size' emergency --to "$good"
says 0 resumed configsync resume --force --reason 'false alarm'
eventually has /cache/size 1
eventually configsync status
says 1 '' grep -r -e first-secret -e second-secret "$work"/*.log

configsync compact "$(revision_of /cache/size)"
says 1 'were compacted' emergency --to "$good"
