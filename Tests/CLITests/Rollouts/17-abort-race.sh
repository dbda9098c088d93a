#!/usr/bin/env bash
# tier: slow
# needs: none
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
# The delay of abort follows the outcomes, so that it closes in on the moment of promotion. In the first round,
# abort comes first, and in the second the commit is live already.
delay=200
for round in {1..12}; do
  propose "v$round"
  eventually record_is '"\(.phase) \(.commits[-1].commit)"' "approval $head"
  ((round == 1)) || background promote "$program" rollout approve "$head"
  if ((round == 2)); then goes_live; else sleep "${delay}e-3"; fi
  code=0
  configsync rollout abort "$head" --reason race >>"$work/abort.log" 2>&1 || code=$?
  ((round == 1)) || wait "${pids[promote]}" || true
  unset 'pids[promote]'
  if ((code == 0)); then
    outcomes+=(aborted)
    delay=$((delay * 2 + 1))
    says 1 race configsync wait "$head" --timeout 30
    same "$(exists commits) $(exists rejected)" '0 1'
  else
    outcomes+=(promoted)
    delay=$((delay / 2))
    live=v$round
    same "$code $(exists commits) $(exists rejected)" '1 1 0'
  fi
  has /production/api/version "$live"
  eventually is_clean
done
echo "${outcomes[*]}"
same "${outcomes[*]:0:2}" 'aborted promoted'
