#!/usr/bin/env bash
# tier: integration
# needs: node
# `exec` or a library in a terminal is a visitor beside a service, unless a flag declares it. An instance that drains has left.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

echo 'version: 1' >api.yaml
serve && publish
terminal=(python3 -c 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))')
run=("$program" exec --prefix /api/ --record-ttl 10m --settle-time 0s)
consumers_are() { same "$(configsync status -o json | jq -r "[.consumers[] | $1] | sort | join(\" \")")" "$2"; } # EXPRESSION VALUES
visitors_are() { consumers_are 'select(.isVisitor) | .instance' "$1"; }

# Alone, it is the service.
CONFIGSYNC_INSTANCE=laptop CONFIGSYNC_PROGRAM=web background laptop "${terminal[@]}" "${run[@]}" -- sleep 900
eventually says 0 '1 of 1 consumer' rollout /api/
visitors_are ''

# The variables don't declare it, but a flag does.
background web "${run[@]}" --instance web --program web -- bash -c 'trap "touch ../draining; sleep 900" TERM; sleep 900 & wait'
background tmux "${terminal[@]}" "${run[@]}" --instance tmux -- sleep 900
eventually consumers_are '.instance + "=" + .programName' 'laptop=web tmux= web=web'
visitors_are laptop
says 0 'laptop (visitor)' configsync status
eventually says 0 '2 of 2 consumers' rollout /api/
says 0 'not counted: laptop of /api/' rollout /api/

# A command that has worked before and is now mistyped blames nothing.
manage() { "${terminal[@]}" "${run[@]}" -- sh -c "exit $1" >>"$work/manage.log"; }
manage 0
change api.yaml s/1/2/
for _ in 1 2; do says 1 '' manage 1; done
eventually says 0 '2 of 2 consumers' rollout /api/
says 0 Healthy configsync check

export CONFIGSYNC_RELAYS=http://127.0.0.1:${ports[3]} PYTHONPATH=$project/Clients/python/src PYTHONDONTWRITEBYTECODE=1
background relay "$program" relay --prefix /api/ --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "$CONFIGSYNC_RELAYS"
CONFIGSYNC_INSTANCE=python background python "${terminal[@]}" python3 -c \
  'import configsync, time; configsync.follow("/api/", dict, timeout=None); time.sleep(900)'
CONFIGSYNC_INSTANCE=node background node "${terminal[@]}" node -e \
  "require('$project/Clients/node').follow('/api/', (keys) => keys, { timeout: 900_000 }).then(() => setTimeout(() => {}, 900_000))"
eventually consumers_are 'select(.isVisitor) | .instance | sub(":.*"; "")' 'laptop node python'

kill -TERM "${pids[web]}"
eventually test -e ../draining
change api.yaml s/2/3/
eventually says 0 '1 of 1 consumer' rollout /api/
says 0 'web (stopping)' configsync status
says 2 'must be 1 to 63' configsync exec --prefix /api/ --program 'a b' -- true
