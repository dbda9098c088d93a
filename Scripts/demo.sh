#!/usr/bin/env bash
# Demonstrates configsync end to end on this machine. Exits with a non-zero code if any step fails.
set -euo pipefail
cd "$(dirname "$0")/.."
program=$PWD/.build/debug/configsync
work=$(mktemp -d)
declare -A pids=()

cleanup() {
  local status=$?
  for pid in "${pids[@]}"; do kill "$pid" 2>/dev/null || true; done
  for pid in "${pids[@]}"; do wait "$pid" 2>/dev/null || true; done
  if [ $status -ne 0 ]; then
    echo "demo failed; the last lines of each log:" >&2
    tail -n 5 "$work"/*.log >&2 || true
  fi
  rm -rf "$work"
}
trap cleanup EXIT

step() { printf '\n\033[1m== %s\033[0m\n' "$*"; }
fail() { echo "demo: $*" >&2; exit 1; }
# Repeats a command until it succeeds, for at most 100 attempts.
eventually() {
  for _ in $(seq 100); do
    if "$@" >/dev/null 2>&1; then return 0; fi
    sleep 0.2
  done
  fail "timed out waiting for: $*"
}

free_ports() {
  python3 - <<'PYTHON'
import socket
sockets = [socket.socket() for _ in range(6)]
for s in sockets: s.bind(("127.0.0.1", 0))
print(*[s.getsockname()[1] for s in sockets])
PYTHON
}
read -r c1 c2 c3 p1 p2 p3 <<<"$(free_ports)"
cluster="one=https://127.0.0.1:$p1,two=https://127.0.0.1:$p2,three=https://127.0.0.1:$p3"
export CONFIGSYNC_ENDPOINTS="https://127.0.0.1:$c1,https://127.0.0.1:$c2,https://127.0.0.1:$c3"
certs=$work/certs

start_member() { # NAME CLIENT_PORT PEER_PORT
  local own=("cert-file=$certs/$1.pem" "key-file=$certs/$1.key" "trusted-ca-file=$certs/ca.pem")
  "$program" server --name "$1" --data-dir "$work/$1" --initial-cluster "$cluster" \
    --listen-client-urls "https://127.0.0.1:$2" --listen-peer-urls "https://127.0.0.1:$3" \
    "${own[@]/#/--}" "${own[@]/#/--peer-}" >>"$work/$1.log" 2>&1 &
  pids[$1]=$!
}

# Makes the following commands authenticate with a user's certificate.
act_as() { # USER
  export CONFIGSYNC_CACERT=$certs/ca.pem CONFIGSYNC_CERT=$certs/$1.pem CONFIGSYNC_KEY=$certs/$1.key
}

step "Create and validate a configuration repository"
repo=$work/shop
checkout=$repo/config/production/checkout.yaml
cp -r fixtures/shop "$repo"
git -C "$repo" init -q -b main
git -C "$repo" config user.name "Ada Lovelace"
git -C "$repo" config user.email ada@example.com
git -C "$repo" add -A
git -C "$repo" commit -qm "First configuration"
"$program" validate --repo "$repo"

step "Issue certificates for three members and four users"
mkdir "$certs"
"$program" cert ca shop --dir "$certs"
for name in one two three; do
  "$program" cert issue "$name" --member --hosts 127.0.0.1 --dir "$certs"
done
for name in ada reconciler checkout search; do "$program" cert issue "$name" --dir "$certs"; done

step "Start a three-member cluster that requires mutual TLS"
act_as ada
start_member one "$c1" "$p1"
start_member two "$c2" "$p2"
start_member three "$c3" "$p3"
eventually "$program" check
"$program" apply --repo "$repo"
"$program" status

step "Enable RBAC: each service can read only its own keys"
"$program" auth init --source shop --admin spiffe://shop/user/ada \
  --reconciler spiffe://shop/user/reconciler \
  --consumer spiffe://shop/user/checkout=/production/checkout/ \
  --reader spiffe://shop/user/search=/production/search/
"$program" auth enable
act_as checkout
"$program" get --prefix /production/checkout/
act_as search
if "$program" get --prefix /production/checkout/; then fail "a service could read another service's keys"; fi
act_as reconciler
if "$program" auth disable; then fail "the reconciler could disable authentication"; fi

step "A commit that changes several keys reaches a watcher as one revision"
"$program" watch --prefix /production/ --count 1 >"$work/watch.out" &
pids[watch]=$!
sleep 2
sed -i 's/replicas: 3/replicas: 5/; s/level: warning/level: info/' "$checkout"
git -C "$repo" commit -qam "Add replicas and raise the log level"
"$program" apply --repo "$repo"
wait "${pids[watch]}" || fail "the watcher failed"
unset 'pids[watch]'
cat "$work/watch.out"
grep -q '^revision 3: 2 changes, applied ' "$work/watch.out" || fail "the watcher did not get one revision"

step "Kill the leader: the next commit is still applied"
leader=$("$program" status -o json | jq -r '.members[] | select(.isLeader) | .endpoint')
case $leader in
  *:$c1) killed=one port=$c1 peer=$p1 ;;
  *:$c2) killed=two port=$c2 peer=$p2 ;;
  *:$c3) killed=three port=$c3 peer=$p3 ;;
  *) fail "there is no leader" ;;
esac
echo "killing member '$killed'"
kill -9 "${pids[$killed]}"
wait "${pids[$killed]}" 2>/dev/null || true
unset "pids[$killed]"
sed -i 's/replicas: 5/replicas: 6/' "$checkout"
git -C "$repo" commit -qam "One more replica"
eventually "$program" apply --repo "$repo"
act_as ada
[ "$("$program" get /production/checkout/replicas)" = 6 ] || fail "the commit was not applied"
echo "applied: /production/checkout/replicas = 6"
start_member "$killed" "$port" "$peer"
eventually "$program" get --endpoints "https://127.0.0.1:$port" /production/checkout/replicas

step "An invalid commit is refused, with the file and line of the error"
sed -i 's/replicas: 6/replicas: 7/; s/level: info/level: "info/' "$checkout"
git -C "$repo" commit -qam "Forget a closing quote"
if "$program" apply --repo "$repo"; then fail "an invalid commit was applied"; fi
if "$program" status; then fail "status does not report the refusal"; fi
[ "$("$program" get /production/checkout/replicas)" = 6 ] || fail "a refused commit changed the store"

step "Revert the invalid commit"
"$program" rollback --repo "$repo" HEAD
"$program" apply --repo "$repo"
"$program" status

step "Enable staged rollouts, and start ten instances of a service"
tee -a "$repo/configsync.yaml" <<'YAML'
rollout:
  folders: ["/production/*/"]
  steps:
    - {percent: 1, bake: 1m}
    - {percent: 50, bake: 1m}
YAML
git -C "$repo" commit -qam "Stage changes to production"
"$program" apply --repo "$repo"
# Each instance logs the values that it is offered, and can't work with more than seven replicas.
cat >"$work/check" <<'CHECK'
replicas=$(jq .replicas "$CONFIGSYNC_FILE")
echo "$replicas" >>"$1"
[ "$replicas" -le 7 ] || { echo "$replicas replicas exceed the database's connection limit"; exit 1; }
CHECK
act_as checkout
# With a single endpoint, an instance sends no health checks, which would keep a small machine busy.
for name in checkout-{01..10}; do
  "$program" render --endpoints "https://127.0.0.1:$c1" \
    --prefix /production/checkout/ --instance "$name" --out "$work/$name.json" \
    --check "sh '$work/check' '$work/$name.seen'" >>"$work/$name.log" 2>&1 &
  pids[$name]=$!
done
act_as ada
"$program" wait --revision "$(git -C "$repo" rev-parse HEAD)" --consumers /production/checkout/ --at-least 10

step "A valid but harmful commit reaches one of ten instances, and is withdrawn automatically"
sed -i 's/replicas: 6/replicas: 8/' "$checkout"
git -C "$repo" commit -qam "Eight replicas for the sale"
act_as reconciler
code=0
timeout --foreground 300 "$program" apply --repo "$repo" || code=$?
[ "$code" = 1 ] || fail "apply exited with $code, but a failed rollout exits with 1"
act_as ada
if "$program" rollout status; then fail "rollout status does not report the failure"; fi
echo
for name in checkout-{01..10}; do
  if grep -qx 8 "$work/$name.seen"; then verdict="rejected the commit"; else verdict="never saw the commit"; fi
  echo "$name $verdict, and runs with $(jq .replicas "$work/$name.json") replicas"
done
[ "$(grep -lx 8 "$work"/*.seen | wc -l)" = 1 ] || fail "the commit did not reach exactly one instance"
[ "$("$program" get /production/checkout/replicas)" = 6 ] || fail "the withdrawn commit changed the live keys"

step "Revert the withdrawn commit"
git -C "$repo" revert --no-edit HEAD
"$program" apply --repo "$repo"
"$program" rollout status

step "Show who changed what"
"$program" log
"$program" blame /production/
"$program" history /production/checkout/replicas

echo
echo "demo: all steps succeeded"
