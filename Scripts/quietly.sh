#!/usr/bin/env bash
# Runs a build, and shows its latest line once a minute. If it fails, this shows its whole log.
# usage: quietly.sh COMMAND...
set -euo pipefail
log=$(mktemp)
trap 'rm -f "$log"' EXIT
echo 'Building configsync. A first build takes 10 to 25 minutes.'
progress() {
  local line next=60
  while IFS= read -r line; do
    ((SECONDS >= next)) || continue
    echo "${line:0:100}"
    next=$((SECONDS + 60))
  done
}
"$@" 2>&1 | tee "$log" | progress || { cat "$log" >&2 && false; }
