#!/usr/bin/env bash
# A daemon without free descriptors reports errors, refuses no valid commit, and recovers.
# shellcheck source=Tests/CLITests/Daemon/remote.sh
source "${0%/*}/remote.sh"
size=1
for repository in "$url" .; do
  background run "$program" run --repo "$repository" --interval 100ms --lease-ttl 0
  logs run event=running
  prlimit --pid "${pids[run]}" --nofile=3:
  push $((size += 1))
  eventually grep -qE ' (warning|error) ' "$work/run.log"
  prlimit --pid "${pids[run]}" --nofile=256:
  eventually has /app/size "$size"
  says 1 '' grep event=refused "$work/run.log"
  stop run
  rm "$work/run.log"
done
