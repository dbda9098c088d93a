#!/usr/bin/env bash
# tier: integration
# needs: namespaces
# As process 1, the daemon reaps orphans and still gets the exit statuses of its own children.
# shellcheck source=Tests/CLITests/Daemon/remote.sh
source "${0%/*}/remote.sh"

# Each run of this `git` leaves an orphan behind.
mkdir "$work/bin"
printf '#!/bin/sh\necho >>%q\n(sleep 0.05 &) >/dev/null 2>&1 3>&- 4>&-\nexec %q "$@"\n' "$work/runs" "$(command -v git)" >"$work/bin/git"
chmod +x "$work/bin/git"
background run env "PATH=$work/bin:$PATH" unshare --user --map-root-user --pid --fork --kill-child \
  "$program" run --repo "$url" --interval 300ms
for size in 2 3 4 5; do
  push "$size"
  eventually has /app/size "$size"
done
daemon=$(pgrep -P "${pids[run]}")
no_zombies() { says 1 '' pgrep -P "$daemon" --runstates Z; }
(($(wc -l <"$work/runs") >= 4))
eventually no_zombies
