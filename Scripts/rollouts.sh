#!/usr/bin/env bash
# Runs the scenarios of staged rollouts one at a time, with their deadlines. The first four also run on etcd,
# and behind relays.
#
# usage: rollouts.sh [CONFIGSYNC]
set -euo pipefail
cd "$(dirname "$0")/.."
export DEADLINES=1 PATIENCE=${PATIENCE:-120}
failed=()

run() { # STORE NAME [CONFIGSYNC]
  local start=$SECONDS
  if STORE=$1 Scripts/scenario.sh "Rollouts/$2" "${@:3}"; then
    echo "$2 passed on $1${RELAYS:+ behind relays} in $((SECONDS - start)) s"
  else
    failed+=("$2 on $1${RELAYS:+ behind relays}")
  fi
}

for script in Tests/CLITests/Rollouts/*.sh; do
  [[ $(head -n 1 "$script") = '#!'* ]] || continue
  name=$(basename "$script" .sh)
  run member "$name" "$@"
  [[ $name = 0[1-4]-* ]] || continue
  run etcd "$name" "$@"
  RELAYS=1 run member "$name" "$@"
done
if ((${#failed[@]})); then
  printf 'failed: %s\n' "${failed[@]}" >&2
  exit 1
fi
