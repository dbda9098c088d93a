# shellcheck shell=bash
# Prepares a rollout scenario: a store, reconcilers, and instances whose order of selection is known.
#
#   . "$(dirname "$0")/fleet.sh"
#   fleet                      # store, first commit, reconciler, and the instances api-1 to api-10
#   propose v2                 # commits /production/api/version, and sets $head
#   eventually phase_is approval
#   same "$(have_seen v2)" 'api-1'
#
# STORE=etcd runs a scenario on etcd, and RELAYS=1 puts the instances behind two chained relays.
# DEADLINES=1 makes `within` enforce its limit.
#
# A bake lasts at least as long as the canaries' --record-ttl. Below about 20s, a busy machine can make a canary look lost.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
. "${BASH_SOURCE[0]%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
. "${BASH_SOURCE[0]%/*}/../Relays/relay.sh"
close_inherited
instances=()

# Supervisors end first, so that they restart nothing.
end_fleet() {
  for name in "${!pids[@]}"; do stop "$name"; done
  cat "$work"/*.pid 2>/dev/null | xargs -r kill -KILL 2>/dev/null || true
  rm -f "$work"/*.pid
}
tear_down() { end_fleet; }

# The store and the repository. The store uses the first two ports.

# shellcheck disable=SC2120 # Scenarios pass flags.
start_store() { # FLAG...
  if [ "${STORE:-member}" = etcd ]; then
    OTHER_ETCD=$("$project/Scripts/newest-etcd.sh") serve_etcd "$@"
  else
    serve_plain --encryption-config "$work/encryption.yaml" "$@"
  fi
}

# Writes configsync.yaml. Without arguments, the steps are 1% and 50%, and each bakes for a second.
# FOLDERS replaces the staged folders, and SETTINGS is another line of the block, such as 'timeout: 5s'.
# shellcheck disable=SC2120 # Scenarios pass steps.
steps() { # STEP...
  (($#)) || set -- '{percent: 1, bake: 1s}' '{percent: 50, bake: 1s}'
  {
    printf 'apiVersion: configsync/v1\nname: acme\nrollout:\n  folders: [%s]\n  steps:\n' "${FOLDERS:-\"/production/*/\"}"
    printf '    - %s\n' "$@"
    [ -z "${SETTINGS:-}" ] || printf '  %s\n' "$SETTINGS"
  } >configsync.yaml
}

# Sets the key `version` of a service in the work tree.
set_version() { # VALUE [SERVICE]
  local file=${2:-production/api}.yaml
  mkdir -p "$(dirname "$file")"
  touch "$file"
  sed -i '/^version:/d' "$file"
  echo "version: $1" >>"$file"
}

# Commits the work tree, and sets $head. AUTHOR replaces Ada.
commit_as() { # SUBJECT
  git add -A
  git -c "user.name=${AUTHOR:-Ada}" commit -q --allow-empty -m "$1"
  head=$(git rev-parse HEAD)
}

propose() { set_version "$@" && commit_as "Set ${2:-production/api} to $1"; } # VALUE [SERVICE]
revert() { git revert --no-commit "$1" && commit_as "Revert ${1:0:7}"; }       # COMMIT

# Starts a reconciler. With --config as the first flag, it gets no flags for a source.
# LEASE is the time until a standby takes over.
# shellcheck disable=SC2120 # Scenarios pass a name and flags.
start_daemon() { # [NAME [FLAG...]]
  # An idle poll of the debug build is not free, so only a run that measures deadlines polls more often.
  local flags=(--repo "$work/repository" --interval "$([ -n "${DEADLINES:-}" ] && echo 200ms || echo 500ms)" --secret-key "$key")
  [ "${2:-}" != --config ] || flags=()
  background "${1:-daemon}" "$program" run "${flags[@]}" --lease-ttl "${LEASE:-60s}" "${@:2}"
}

# Waits until a commit, by default $head, is live.
# shellcheck disable=SC2120 # Scenarios pass a commit.
goes_live() { eventually configsync wait "${1:-$head}" --timeout 5 >/dev/null; }

# Instances. SERVICE-N has the Nth lowest draw of its service, so api-1 is the first canary.
#
# Each appends its `version` to $work/SERVICE-N.seen whenever it loads keys. A version that starts with
#   reject   fails the check of `render`, and ends the program of `exec` before it is ready
#   crash    ends the program of `exec` after it was ready, and kills `render`
#   kill     kills `exec` or `render`, which then can't report anything

# Prints the --instance of SERVICE-N: a suffix makes N the first byte of its SHA-256.
instance_name() { # SERVICE-N
  python3 -S - "$1" <<'PYTHON'
import hashlib, itertools, sys
rank = int(sys.argv[1].rpartition("-")[2])
names = (f"{sys.argv[1]}.{suffix}" for suffix in itertools.count())
print(next(name for name in names if hashlib.sha256(name.encode()).digest()[0] == rank))
PYTHON
}

cat >"$work/service" <<'SERVICE'
echo "$VERSION" >>"$1"
case $VERSION in
  reject*) exit 1 ;;
  crash*) sleep 2; exit 1 ;;
  kill*) kill -KILL "$PPID"; exit 1 ;;
esac
exec tail -s 0.5 --pid "$PPID" -f /dev/null
SERVICE
cat >"$work/reload" <<'RELOAD'
version=$(jq -r .version "$1.json")
echo "$version" >>"$1.seen"
case $version in crash* | kill*) kill -KILL "$(cat "$1.pid")" ;; esac
RELOAD
cat >"$work/check" <<'CHECK'
version=$(jq -r .version "$CONFIGSYNC_FILE")
case $version in reject*) echo "$version" >>"$1.refused"; echo "unsupported version $version"; exit 1 ;; esac
CHECK

# Runs a program again whenever it fails, as systemd would, until `end_instance` is called.
supervise() { # NAME PROGRAM...
  trap - ERR EXIT
  until [ -e "$work/$1.ended" ]; do
    "${@:2}" &
    echo $! >"$work/$1.pid"
    if wait $!; then break; fi
    sleep 0.5
  done
  rm -f "$work/$1.pid"
}

# Starts an instance of `render`, or with KIND=exec of `exec`, that follows /production/SERVICE/ or $PREFIX.
# BINARY replaces the program.
start_instance() { # SERVICE-N [FLAG...]
  local files=$work/$1 command
  if [ -n "${RELAYS:-}" ] && [ -z "${relays[zone]:-}" ]; then
    start_relay region 5 --prefix /
    via region start_relay zone 6 --prefix /
  fi
  command=("${BINARY:-$program}" "${KIND:-render}" --prefix "${PREFIX:-/production/${1%-*}/}")
  command+=(--instance "$(instance_name "$1")" "${@:2}")
  [ -z "${RELAYS:-}" ] || command+=(--endpoints "${relays[zone]}")
  if [ "${KIND:-render}" = exec ]; then
    command+=(--quiet-period 0 --settle-time 1s -- sh "$work/service" "$files.seen")
  else
    command+=(--out "$files.json" --check "sh '$work/check' '$files'" --command "sh '$work/reload' '$files'")
  fi
  rm -f "$files.ended"
  touch "$files.seen" "$files.refused"
  [[ " ${instances[*]} " = *" $1 "* ]] || instances+=("$1")
  background "$1" supervise "$1" "${command[@]}"
}

# Starts SERVICE-1 to SERVICE-COUNT, and waits until all have reported the live keys.
start_instances() { # SERVICE COUNT [FLAG...]
  local number
  for number in $(seq "$2"); do start_instance "$1-$number" "${@:3}"; done
  eventually configsync wait "$head" --timeout 5 --consumers "${PREFIX:-/production/$1/}" --at-least "$2"
}

# Sends a signal to an instance, waits for its end, and does not restart it.
end_instance() { # SERVICE-N [SIGNAL]
  touch "$work/$1.ended"
  kill "-${2:-TERM}" "$(cat "$work/$1.pid")"
  eventually test ! -e "$work/$1.pid"
  stop "$1"
}

# Starts everything for the usual scenario. Call `steps` first for other steps, and `set_version` for other services.
fleet() { # [COUNT [FLAG...]]
  start_store
  grep -q '^rollout:' configsync.yaml || steps
  propose v1
  start_daemon
  goes_live
  start_instances api "${1:-10}" "${@:2}"
}

# Observations. Those that end in `_is` or `_are` are meant for `eventually`.

seen() { xargs <"$work/$1.seen"; }                 # SERVICE-N: all versions that it has loaded
seen_is() { same "$(seen "$1")" "$2"; }            # SERVICE-N 'v1 v2 v1'
version_is() { same "$(tail -n 1 "$work/$1.seen")" "$2"; }

# Prints the instances that have ever loaded or rejected a version.
have_seen() { # VERSION
  local name
  for name in "${instances[@]}"; do
    if grep -qxF -- "$1" "$work/$name.seen" "$work/$name.refused"; then echo "$name"; else (($? == 1)) || exit; fi
  done | xargs
}

# Prints the instances that have loaded a version last.
running() { # VERSION
  local name
  for name in "${instances[@]}"; do
    if [ "$(tail -n 1 "$work/$name.seen")" = "$1" ]; then echo "$name"; fi
  done | xargs
}
running_are() { same "$(running "$1")" "${*:2}"; } # VERSION SERVICE-N...

# Prints a jq expression of the rollout's record in the store, or nothing without one. SOURCE replaces acme.
record() { etcdctl get "/.configsync/sources/${SOURCE:-acme}/rollout" --print-value-only | jq -r "${1:-.}"; }
record_is() { same "$(record "$1")" "$2"; } # EXPRESSION VALUE
phase_is() { record_is .phase "$1" && { (($# == 1)) || record_is .step "$2"; }; } # PHASE [STEP]

# Prints the keys of the rejected commits. The range ends before the trail of decisions, which shares their prefix.
rejections() {
  local prefix=/.configsync/sources/${SOURCE:-acme}/rejected/
  etcdctl get "$prefix" "${prefix}trail/" --keys-only | xargs
}

# Checks that a commit was refused because it contains the change of a failed one.
is_held() { # COMMIT
  same "$(etcdctl get "/.configsync/sources/${SOURCE:-acme}/refused/$1" --print-value-only | jq -r '.findings[0].code')" rollout.held
}

# Checks that the store has no candidate, selection or trial marker.
is_clean() {
  local candidates markers
  candidates=$(etcdctl get --prefix .candidate: --keys-only) &&
    markers=$(etcdctl get --prefix /.configsync/consumers/ --keys-only) &&
    same "$(xargs <<<"$candidates")$(sed -n '/\.trial$/p' <<<"$markers")" ''
}

# Starts a plain etcd client that watches a prefix from the next revision on.
start_watcher() { # [PREFIX]
  local revision
  revision=$(etcdctl get none -w json | jq .header.revision)
  background watcher etcdctl watch --prefix "${1:-/production/}" --rev "$((revision + 1))" -w json
}

# Prints a line for each revision that the watcher has seen, such as `/production/api/version=v2`.
watched() {
  jq -rs '[.[].Events[].kv] | group_by(.mod_revision)[]
    | map("\(.key | @base64d)=\(.value // "" | @base64d)") | join(" ")' "$work/watcher.log"
}
watched_is() { same "$(watched)" "$1"; }

# Waits like `eventually`. With DEADLINES=1, it fails if that ends more than SECONDS after the last `start_clock`.
start_clock() { clock=${EPOCHREALTIME/[.,]/}; }
within() { # SECONDS COMMAND...
  eventually "${@:2}" || return
  local taken=$(((${EPOCHREALTIME/[.,]/} - clock) / 1000))
  [ -n "${DEADLINES:-}" ] || return 0
  echo "${*:2}: $taken ms"
  ((taken <= $1 * 1000)) || { echo "expected at most $1 s" >&2 && false; }
}
