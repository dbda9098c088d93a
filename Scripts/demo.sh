#!/usr/bin/env bash
# Takes changes from pull request to rollback on a local cluster. Exits with a nonzero code if any step goes wrong.
# usage: demo.sh [CONFIGSYNC]
set -euo pipefail
project=$(realpath "$(dirname "$0")/..")
program=${1:-$(swift build --package-path "$project" --show-bin-path)/configsync}
# Some shells leave the tilde in `make demo PROGRAM=~/configsync`.
program=${program/#\~\//"${HOME:-}"/}
[ -f "$program" ] || program=$(type -P -- "$program" || echo "$program")
program=$(realpath -m -- "$program")
if [[ $("$program" --version </dev/null) != configsync\ * ]]; then
  echo "demo: $program is not a working configsync binary. Run 'make demo' without PROGRAM to build one." >&2
  exit 2
fi
work=$(mktemp -d)
declare -A pids=()

cleanup() {
  local status=$?
  { kill -KILL "${pids[@]}" || true; wait "${pids[@]}" || true; } 2>/dev/null
  ((status == 0)) || { echo "demo failed; the last lines of each log:" && tail -n 5 "$work"/*.log; } >&2
  rm -rf "$work"
}
trap cleanup EXIT

configsync() { "$program" "$@"; }
styled() { # SGR-CODE TEXT
  if [[ -t 1 && -z ${NO_COLOR:-} ]]; then printf '\033[%sm%s\033[0m\n' "$1" "$2"; else printf '%s\n' "$2"; fi
}
step() { echo && styled 1 "# $*"; }
fail() { echo "demo: $*" >&2 && exit 1; }
# Prints a command, runs it, and checks its exit code.
show() { # CODE COMMAND
  local code=0
  styled 36 "\$ $2"
  eval "$2" || code=$?
  ((code == $1)) || fail "the command exited with $code instead of $1"
}
eventually() {
  local end=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || fail "timed out waiting for: $*"
    sleep 0.2
  done
}
start() { # NAME ARGUMENT...
  "$program" "${@:2}" >>"$work/$1.log" 2>&1 &
  pids[$1]=$!
}
# Commits an edit without printing it.
change() { # AUTHOR MESSAGE FILE SCRIPT
  sed -i "$4" "$3"
  git commit -qam "$2" --author "$1 <${1,,}@example.com>"
}
settle() { eventually configsync wait HEAD --consumers /production/checkout/ --at-least 3 --timeout 10s; }
instances_with() { grep -lx "replicas: $1" "$work"/checkout-?."$2" | wc -l; } # REPLICAS EXTENSION

unset "${!CONFIGSYNC_@}" "${!GIT_@}"
export CONFIGSYNC_CONTEXTS_FILE=/dev/null GIT_CONFIG_GLOBAL=/dev/null
read -ra ports < <(python3 -c '
import socket
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(8)]
print(*(each.getsockname()[1] for each in sockets))')
urls=("${ports[@]/#/http://127.0.0.1:}")
export CONFIGSYNC_ENDPOINTS=${urls[0]},${urls[1]},${urls[2]}
start_member() { # INDEX
  start "m$1" server --name "m$1" --data-dir "$work/m$1" --initial-cluster "m0=${urls[3]},m1=${urls[4]},m2=${urls[5]}" \
    --listen-client-urls "${urls[$1]}" --listen-peer-urls "${urls[$1 + 3]}"
}

cp -r "$project/fixtures/shop" "$work"
cd "$work/shop"
file=config/production/checkout.yaml
git init -q -b main
git config user.name Ada
git config user.email ada@example.com
git add -A
git commit -qm "First configuration"

step "Three members, a reconciler that follows main, a relay and three instances of a Python service are running"
for index in 0 1 2; do start_member $index; done
start reconciler run --interval 500ms
eventually configsync get /production/checkout/replicas
start relay relay --prefix /production/ --listen-client-urls "${urls[6]}" --listen-http "${urls[7]}"
for name in checkout-{1..3}; do
  env -C "$work" CONFIGSYNC_RELAYS="${urls[7]}" PYTHONPATH="$project/Clients/python/src" \
    python3 -B "$project/Scripts/demo_service.py" "$name" >>"$work/$name.log" 2>&1 &
  pids[$name]=$!
done
settle
show 0 'configsync check'

step "Grace opens a pull request, and its check catches a typo"
git switch -qc sale
change Grace "Prepare for the sale" $file 's/replicas: 3/replcas: 5/; s/warning/info/'
show 1 'configsync validate --rev sale --base main'
git reset -q --soft HEAD~
change Grace "Prepare for the sale" $file 's/replcas/replicas/'
git switch -q main

step "She fixes it. The merge reaches the service as one revision, although the leader is killed"
leader=$(configsync status -o json | python3 -c '
import json, sys
print(*(member["name"] for member in json.load(sys.stdin)["members"] if member["isLeader"]))')
disown "${pids[$leader]}"
show 0 "kill -KILL ${pids[$leader]}"
show 0 'git merge -q --no-ff sale -m "Prepare for the sale (#1)"'
merge=$(git rev-parse --short HEAD)
show 0 'configsync wait HEAD --consumers production/checkout --at-least 3'
show 0 'configsync show'
(($(instances_with 5 now) == 3)) || fail "the merge did not reach all instances"
start_member "${leader#m}"

step "Who set this value?"
show 0 'configsync blame production/checkout/replicas'

step "Another commit breaks main. A revert still brings the old value back"
change Linus "Move the staging database" config/staging/checkout.yaml 's/host: /host: "/'
broken=$(git rev-parse HEAD)
show 1 'configsync wait HEAD'
show 0 "git revert --no-edit -m 1 $merge >/dev/null"
show 0 'configsync wait HEAD --consumers production/checkout --at-least 3'
show 0 'grep replicas ../checkout-1.now'
(($(instances_with 3 now) == 3)) || fail "the revert did not reach all instances"
git revert --no-edit "$broken" >/dev/null

step "With staged rollouts, a valid but harmful commit stops at one canary"
show 0 "echo 'rollout: {folders: [/production/checkout/], steps: [{percent: 10, bake: 1m}]}' >>configsync.yaml"
git commit -qam "Stage changes to checkout"
settle
show 0 "configsync set production/checkout/replicas 8 && git commit -qam 'Eight replicas'"
show 1 'configsync wait HEAD'
show 0 'grep replicas ../checkout-?.now'
(($(instances_with 8 seen) == 1 && $(instances_with 3 now) == 3)) || fail "the commit did not stop at one canary"

step "To explore the console, start a cluster of your own, and open http://127.0.0.1:2385"
printf -v command %q "${program#"$project"/}"
echo "$command init ~/shop && git -C ~/shop add -A && git -C ~/shop commit -m Start"
echo "$command dev --repo ~/shop"
