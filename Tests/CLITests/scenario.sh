# shellcheck shell=bash
# Prepares a scenario: an empty folder $work, a repository with keys in it as the current folder, and functions.
#
# usage of each scenario: SCENARIO.sh CONFIGSYNC PORT...   (eight free ports)
set -Eeuo pipefail
program=$1
ports=("${@:2}")
project=$(realpath "${BASH_SOURCE[0]%/*}/../..")
# shellcheck disable=SC2034 # Scenarios use it.
limits_example=$project/.build/debug/limits-example
work=$(mktemp -d)
declare -A pids=()

# Scenarios redefine this to stop or unmount what `finish` doesn't know of.
tear_down() { :; }
finish() {
  local code=$?
  trap - ERR
  set +e
  tear_down
  for name in "${!pids[@]}"; do stop "$name"; done
  # Programs that those have started leave their ids in files.
  cat "$work"/*.pid 2>/dev/null | xargs -r kill 2>/dev/null || true
  if ((code == 0)); then rm -rf "$work"; else echo "the scenario's files are kept in $work" >&2; fi
}
trap 'echo "${BASH_SOURCE[-1]##*/}: failed at line $LINENO ${BASH_LINENO[*]}" >&2; tail -n 8 "$work"/*.log >&2' ERR
trap finish EXIT
# A time limit is a failure too. Without this, `finish` would see the exit code of the last command.
trap 'exit 143' TERM

mkdir "$work"/{repository,tmp,home}
cd "$work/repository" || exit
unset "${!AWS_@}" "${!SOPS_@}" "${!VAULT_@}" VISUAL XDG_CONFIG_HOME CONFIGSYNC_CONTEXT CONFIGSYNC_CONTEXTS_FILE
export HOME=$work/home TMPDIR=$work/tmp XDG_RUNTIME_DIR=$work/tmp NO_COLOR=1 ETCDCTL_API=3
export CONFIGSYNC_ENDPOINTS=http://127.0.0.1:${ports[0]} ETCDCTL_ENDPOINTS=http://127.0.0.1:${ports[0]}
export ETCDCTL_COMMAND_TIMEOUT=120s ETCDCTL_DIAL_TIMEOUT=120s
key=$work/acme.key

configsync() { "$program" "$@"; }
commit() { git add -A && git commit -q --allow-empty -m Change; }
seal() { configsync secret seal "$1" "$2" "${@:4}" <<<"$3" >/dev/null; }
apply() { configsync apply --secret-key "$key" "$@"; }
revision_of() { etcdctl get "$1" --keys-only -w json | jq '.kvs[0].mod_revision'; }

python_of() { echo "$project/.build-etcd/clients/$1/bin/python"; }
take_example() { cp -r "$project/Examples/$1/." .; }
publish() { commit && apply --repo . >/dev/null; }
change() { sed -i "$2" "$1" && publish; } # FILE SCRIPT
rollout() { configsync wait "$(git rev-parse HEAD)" --timeout "${PATIENCE:-240}" --consumers "$@"; }
logs() { eventually grep -qF -- "$2" "$work/$1.log"; } # NAME TEXT
holds() { same "$(cat "$1")" "$2"; }

same() { [ "$1" = "$2" ] || { echo "expected '$2', found '$1'" >&2 && false; }; }
has() { prints_exactly "$2" configsync get "$1" "${@:3}"; }

# Checks that a command succeeds, and prints exactly a text. `same "$(COMMAND)" ''` would also pass if the command failed.
prints_exactly() { # TEXT COMMAND...
  local output
  output=$(trap - ERR && "${@:2}") || { echo "expected '$1', but '${*:2}' exited with $?" >&2 && return 1; }
  same "$output" "$1"
}
prints_nothing() { prints_exactly '' "$@"; } # COMMAND...

# Checks that a command ends with a code, and prints a text. Its output is also kept in commands.log.
says() { # CODE TEXT COMMAND...
  local code=0 output
  output=$(trap - ERR && "${@:3}" 2>&1) || code=$?
  printf '%s\n' "$output" >>"$work/commands.log"
  [[ $code = "$1" && $output = *"$2"* ]] || { echo "expected $1 and '$2', found $code: $output" >&2 && false; }
}

# Repeats a command until it succeeds. The limit only ends a scenario that would hang.
# The pause grows, since a command that is repeated through a long wait takes the processor from all other tests.
eventually() {
  local end=$((SECONDS + ${PATIENCE:-240})) pause_ms=50
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || { "$@" && return; } || return
    sleep "${pause_ms}e-3"
    [ -n "${DEADLINES:-}" ] || pause_ms=$((pause_ms < 500 ? pause_ms + 25 : pause_ms))
  done
}

background() { # NAME PROGRAM...
  "${@:2}" >>"$work/$1.log" 2>&1 &
  pids[$1]=$!
}

# Closes the descriptors that the scenario's caller has left open, which `exec` would pass on. Bash uses 255.
close_inherited() {
  local path number
  for path in "/proc/$$/fd"/*; do
    number=${path##*/}
    ((number <= 2 || number == 255)) || exec {number}>&-
  done
}

stop() {
  kill -KILL "${pids[$1]}" 2>/dev/null || true
  wait "${pids[$1]}" 2>/dev/null || true
  unset "pids[$1]"
}

# Checks the exit code of a program in the background, after a signal if one is given.
ends() { # NAME CODE [SIGNAL]
  local code=0
  [ $# = 2 ] || kill "-$3" "${pids[$1]}"
  timeout "${PATIENCE:-240}" tail -s 0.05 --pid "${pids[$1]}" -f /dev/null
  wait "${pids[$1]}" || code=$?
  unset "pids[$1]"
  same "$code" "$2"
}

# Writes the members' --encryption-config.
master_keys() { # LIST
  printf 'apiVersion: configsync/v1\nmasterKeys: [%s]\nprefixes: [/private/]\ngrace: 0s\n' "$1" >"$work/next.yaml"
  mv "$work/next.yaml" "$work/encryption.yaml"
}

serve_plain() {
  background server "$program" server --data-dir "$work/data" --listen-client-urls "$CONFIGSYNC_ENDPOINTS" \
    --listen-peer-urls "http://127.0.0.1:${ports[1]}" "$@"
  eventually configsync get --prefix /none
}

serve() { serve_plain --encryption-config "$work/encryption.yaml"; }

# Starts etcd 3.5.1, or the program that OTHER_ETCD names.
# shellcheck disable=SC2120 # Scenarios pass flags.
serve_etcd() {
  background server "${OTHER_ETCD:-$("$project/Scripts/etcd35.sh" etcd)}" --data-dir "$work/data" --log-level error \
    --listen-client-urls "$CONFIGSYNC_ENDPOINTS" --advertise-client-urls "$CONFIGSYNC_ENDPOINTS" \
    --listen-peer-urls "http://127.0.0.1:${ports[1]}" "$@"
  eventually configsync get --prefix /none
}

serve_vault() {
  export VAULT_ADDR=http://127.0.0.1:${ports[7]} VAULT_TOKEN=canary-token
  echo "$VAULT_TOKEN" >"$work/token"
  echo 'disable_clustering = true' >"$work/vault.hcl"
  background vault vault server -dev -dev-no-store-token -dev-root-token-id "$VAULT_TOKEN" \
    -dev-listen-address "127.0.0.1:${ports[7]}" -config "$work/vault.hcl"
  eventually vault kv put secret/ready a=1
  export CONFIGSYNC_VAULT_ADDRESS=$VAULT_ADDR CONFIGSYNC_VAULT_TOKEN_FILE=$work/token
}

git init -q -b main
git config --file "$HOME/.gitconfig" user.name Ada
git config --file "$HOME/.gitconfig" user.email ada@example.com
printf 'apiVersion: configsync/v1\nname: acme\n' >configsync.yaml
says 0 wrote configsync secret keygen --out "$key" --recovery-out "$work/recovery.key"
says 0 wrote configsync secret master keygen --out "$work/master.key"
master_keys 'local: {file: master.key}'
