#!/usr/bin/env bash
# When abort races with promotion, exactly one wins, and the exit code of abort tells which.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

# Without consumers, a rollout goes straight to its approval, so there is time for many races.
SETTINGS='withoutConsumers: pass' steps '{percent: 1, bake: 1s, approval: true}'
start_store
propose v0
start_daemon
goes_live

exists() { etcdctl get "/.configsync/sources/acme/$1/$head" -w json | jq '.count // 0'; } # KIND
live=v0
outcomes=()
round=0
# A negative offset gives abort a head start, in seconds.
for offset in -0.5 -0.05 0 0.01 0.02 0.04 0.06 0.08 0.1 0.15 0.2 1; do
  propose "v$((++round))"
  eventually record_is '"\(.phase) \(.commits[-1].commit)"' "approval $head"
  lag=0
  [[ $offset != -* ]] || { lag=${offset#-} && offset=0; }
  { sleep "$lag"; configsync rollout promote "$head" || true; } >>"$work/promote.log" 2>&1 &
  promotion=$!
  sleep "$offset"
  code=0
  configsync rollout abort "$head" --reason race >>"$work/abort.log" 2>&1 || code=$?
  wait "$promotion"
  if ((code == 0)); then
    outcomes+=(aborted)
    says 1 race configsync wait --revision "$head" --timeout 30
    same "$(exists commits) $(exists rejected)" '0 1'
  else
    outcomes+=(promoted)
    live=v$round
    same "$code $(exists commits) $(exists rejected)" '1 1 0'
  fi
  has /production/api/version "$live"
  eventually is_clean
done
echo "${outcomes[*]}"
[ -z "${DEADLINES:-}" ] || same "${outcomes[0]} ${outcomes[-1]}" 'aborted promoted'
