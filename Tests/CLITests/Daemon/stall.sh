#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: the stall timeout and the leases are 3 s
# A reconciler that is stuck fails /livez, and a standby takes over. One that waits or backs off stays live.
# shellcheck source=Tests/CLITests/Daemon/remote.sh
source "${0%/*}/remote.sh"
livez() { same "$(curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.1:${ports[3]}/livez")" "$1"; }
holder() { [[ $(configsync get /.configsync/sources/acme/lease) = *":${pids[$1]}" ]]; }

background active "$program" run --repo "$url" --source acme --mirror-dir "$work/active" --interval 200ms --lease-ttl 3s \
  --stall-timeout 3s --listen-metrics "127.0.0.1:${ports[3]}"
eventually holder active
background standby "$program" run --repo . --source acme --rev main --interval 200ms --lease-ttl 3s
logs standby "${pids[active]}"
eventually livez 200

# The kernel still accepts connections for a stopped server, so the fetch hangs.
kill -STOP "${pids[git]}"
eventually livez 503
logs active 'no progress for 3 s'
eventually holder standby
push 2
eventually has /app/size 2

kill -CONT "${pids[git]}"
eventually livez 200

# Fetches that fail at once are retried, which is progress.
stop git
failures() { curl -s "http://127.0.0.1:${ports[3]}/metrics" | awk -v least="$1" '/^configsync_source_failed_fetches_total/ { n = $2 } END { exit n < least }'; }
eventually failures 20
livez 200
