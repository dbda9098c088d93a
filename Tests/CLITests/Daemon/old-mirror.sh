#!/usr/bin/env bash
# tier: integration
# needs: none
# An empty store gets no commit from a mirror that an earlier process has left, until a fetch has updated it.
# shellcheck source=Tests/CLITests/Daemon/remote.sh
source "${0%/*}/remote.sh"
reconcile() { background "$1" "$program" run --repo "$url" --mirror-dir "$work/mirrors" --interval 200ms "${@:2}"; }
replace_cluster() { stop server && rm -r "$work/data" && serve_plain; }

reconcile first
eventually has /app/size 1
stop first

size=1
for flags in '' '--source acme' '--lease-ttl 0'; do
  # While the server is down, both the repository and the cluster are replaced.
  stop git
  rm -rf .git
  git init -q -b main
  push $((++size))
  replace_cluster
  # shellcheck disable=SC2086 # The flags are words.
  reconcile "run$size" $flags
  logs "run$size" "the mirror may be outdated: can't fetch"
  prints_nothing configsync get --prefix /app/
  serve_git git "${ports[2]}"
  eventually has /app/size $size
  stop "run$size"
done

# A store that has a commit is still repaired from the mirror.
stop git
etcdctl put /app/size 9
reconcile repair --lease-ttl 0
eventually has /app/size $size

# That process has seen what was live, so it also rebuilds the store.
logs repair 'using the last fetched commit'
replace_cluster
eventually has /app/size $size
stop repair

# A standby doesn't adopt the old mirror's watermark, which would make the new branch look rewritten.
rm -rf .git
git init -q -b main
push $((++size))
replace_cluster
background blind "$program" run --repo "$url-missing" --mirror-dir "$work/blind" --source acme --lease-ttl 10m
logs blind "can't fetch"
reconcile standby --source acme
logs standby ":${pids[blind]}"
serve_git git "${ports[2]}"
ends blind 0 TERM
eventually has /app/size $size
