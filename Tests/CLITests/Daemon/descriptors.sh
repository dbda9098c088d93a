#!/usr/bin/env bash
# tier: slow
# needs: none
# A daemon without free descriptors reports an error, refuses no valid commit, and recovers or exits.
# shellcheck source=Tests/CLITests/Daemon/remote.sh
source "${0%/*}/remote.sh"
size=1
for repository in "$url" .; do
  start() { background run "$program" run --repo "$repository" --source acme --rev main --interval 100ms --lease-ttl 0; }
  # The runtime may trap at any time while no descriptor is free. A supervisor then restarts the daemon.
  recovers() {
    if ! kill -0 "${pids[run]}"; then
      grep -q 'too many open files; raise' "$work/run.log" || return
      start
    fi
    has /app/size "$size"
  }
  start
  logs run event=running
  prlimit --pid "${pids[run]}" --nofile=3:
  push $((size += 1))
  eventually grep -qE ' (warning|error):? ' "$work/run.log"
  prlimit --pid "${pids[run]}" --nofile=256: 2>/dev/null || true
  eventually recovers
  says 1 '' grep event=refused "$work/run.log"
  stop run
  rm "$work/run.log"
done
