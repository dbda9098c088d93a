#!/usr/bin/env bash
# tier: integration
# needs: go javac node swift-probe
# timed: a library has 5 s to sign off
# The same situations for the library of each language, against a member and relays with TLS and permissions.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/../Rollouts/fleet.sh"
# shellcheck source=Tests/CLITests/Libraries/services.sh
. "$(dirname "$0")/services.sh"
lint_go
build_services -race

certs=$work/certs user=spiffe://acme/user secret=hush-7f3a9c-hush id=9007199254740993
first=https://127.0.0.1:${ports[3]} second=https://127.0.0.1:${ports[5]}
configsync cert ca acme --dir "$certs" >/dev/null
configsync cert issue host --member --hosts 127.0.0.1 --dir "$certs" >/dev/null
for name in admin relay api stranger; do configsync cert issue $name --dir "$certs" >/dev/null; done
listener=(--cert-file "$certs/host.pem" --key-file "$certs/host.key" --trusted-ca-file "$certs/ca.pem")
export CONFIGSYNC_ENDPOINTS=https://127.0.0.1:${ports[0]} CONFIGSYNC_CACERT=$certs/ca.pem
export CONFIGSYNC_CERT=$certs/admin.pem CONFIGSYNC_KEY=$certs/admin.key CONFIGSYNC_RELAYS=$first,$second
export ETCDCTL_ENDPOINTS=$CONFIGSYNC_ENDPOINTS ETCDCTL_CACERT=$certs/ca.pem ETCDCTL_CERT=$certs/admin.pem ETCDCTL_KEY=$certs/admin.key

as_api() { curl -fsS --cacert "$certs/ca.pem" --cert "$certs/api.pem" --key "$certs/api.key" "$@"; }
start_edge() { # NAME PORT-NUMBER FLAG...
  CONFIGSYNC_CERT=$certs/relay.pem CONFIGSYNC_KEY=$certs/relay.key background "$1" "$program" relay --prefix /production/ \
    --name "$1" --data-dir "$work/$1" "${listener[@]}" --listen-client-urls "https://127.0.0.1:${ports[$2]}" \
    --listen-http "https://127.0.0.1:${ports[$2 + 1]}" --record-ttl "${TTL:-10m}" "${@:3}"
  eventually as_api "https://127.0.0.1:${ports[$2 + 1]}/config/v1/production/go/"
}
use_certificate() { cp "$certs/$1.pem" "$work/own.pem" && cp "$certs/$1.key" "$work/own.key"; }
service() ( CONFIGSYNC_CERT=$work/own.pem CONFIGSYNC_KEY=$work/own.key become_service "$@" )
start() {
  : >"$work/$1.log"
  : >"$work/$1.status"
  COPY=$work/$1.copy STATUS=$work/$1.status CONFIGSYNC_CERT=$work/own.pem CONFIGSYNC_KEY=$work/own.key \
    background "$1" become_service "$1" "/production/$1/"
}
quit() { ends "$1" "$([ "$1" = java ] && echo 143 || echo 0)" TERM; }
each() { for language in "${languages[@]}"; do "$1" "$language" "${@:2}"; done; }
version_for() { set_version "$2" "production/$1"; }
release() { each version_for "$1" && commit_as "Release $1" && goes_live; }
uses() { [[ $(grep '^using' "$work/$1.log" | tail -n 1) = "using $2 $id" ]]; } # LANGUAGE VERSION
soon_uses() { eventually uses "$@"; }
all_run() { eventually rollout /production/ --at-least 4 && each uses "$1"; }
has_saved() { same "$(tail -n +2 "$work/$1.copy" | jq -r .version) $(stat -c %a "$work/$1.copy")" "$2 600"; }
count_listed() { { configsync status -o json || (($? == 1)); } | jq '.consumers | length'; }
is_listed() { prints_exactly "$1" count_listed; }
status_matches() { says 0 '' grep -xE -- "$2" "$work/$1.status" || { cat "$work/$1.status" >&2 && false; }; } # LANGUAGE PATTERN
soon_reports() { eventually status_matches "$@"; }

# A test double runs the hook, and keeps its value if that fails. Swift's has no hook.
has_double() { FAILED=$work/$1.failed prints_exactly "$2" service "$1" fake; }
each has_double $'current v1\nusing v2 1\ncurrent v2\nrejected\ncurrent v2'
has_double swift $'current v1\ncurrent v2'

start_store --bcrypt-cost 4 "${listener[@]}"
mkdir production
for language in "${languages[@]}"; do
  printf 'version: v1\nid: %s\n' $id >"production/$language.yaml"
  seal "production/$language.yaml" password $secret
done
commit_as First
start_daemon
goes_live
for name in root tom; do configsync auth user add $name --new-password pw >/dev/null; done
configsync auth init --source acme --admin "$user/admin" --consumer "$user/relay=/production/" \
  --consumer "$user/api=/production/" --consumer tom=/production/ >/dev/null
configsync auth role add configsync-relay >/dev/null
configsync auth user give-role "$user/relay" configsync-relay >/dev/null
configsync auth role grant configsync-relay read /.configsync/sources/ --prefix >/dev/null
configsync auth enable >/dev/null
start_edge first 2
start_edge second 4

# A mistyped prefix fails with the relay's message.
use_certificate api
fails_to_start() { says 1 "$2" service "$1" /production/typo/ && grep -q "no valid configuration.*$2" "$work/commands.log"; }
# On a busy machine, the time may be up before the first response. The next attempt then gets more.
has_typo() {
  local seconds
  for seconds in 2 10 60; do
    : >"$work/commands.log"
    if TIMEOUT=$seconds fails_to_start "$1" 'no keys below /production/typo/'; then return; fi
  done
  false
}
each has_typo

# A local file takes the place of the relays.
configsync render --repo . --prefix /production/go/ --format json --out "$work/local.json" --once 2>/dev/null
CONFIGSYNC_RELAYS='' CONFIGSYNC_LOCAL_FILE=$work/local.json each start
each soon_uses v1
sed -i s/v1/reject/ "$work/local.json"
each logs 'rejected: version is not supported'
CONFIGSYNC_LOCAL_FILE=$work/local.json each fails_to_start 'local.json: version is not supported'
sed -i s/reject/v2/ "$work/local.json"
each soon_uses v2
each quit

# A renewed certificate takes effect without a restart.
use_certificate stranger
each start
each logs ' 401 '
use_certificate api
# A service prints its first version after its library has acknowledged it.
each soon_uses v1
all_run v1

# Any error in the decoder is a rejection, which quotes no value. The next good commit is accepted.
release raise
each logs 'rejected: '
says 1 rejected rollout /production/ --at-least 4
release reject
each logs 'rejected: version is not supported'
eventually says 1 'version is not supported' rollout /production/ --at-least 4
each has_saved v1
for ((start = 0; start + 8 <= ${#secret}; start++)); do
  says 1 '' grep -F -- "${secret:start:8}" "$work"/{python,go,node,java,commands}.log
done

# A relay that has missed a commit takes no service back, not even after a start from the saved copy.
# A relay saves no secrets.
sed -i /^password:/d production/*.yaml
release v2
all_run v2
eventually says 0 v2 as_api "$second/config/v1/production/go/"
for language in "${languages[@]}"; do as_api "$second/config/v1/production/$language/" >/dev/null; done
ends second 0 TERM
release v3
all_run v3
each quit
eventually is_listed 0
says 0 '' configsync check
ends first 0 TERM
start_edge second 4 --endpoints "https://127.0.0.1:${ports[7]}"
each start
each logs older
each soon_uses v3
each soon_reports '[1-9][0-9]* - - false -'

# They move to the relay that returns, with a token that is renewed meanwhile.
each quit
echo expired >"$work/token"
CONFIGSYNC_TOKEN_FILE=$work/token each start
stop second
TTL=6s start_edge first 2
each logs ' 401 '
as_api "$CONFIGSYNC_ENDPOINTS/v3/auth/authenticate" -d '{"name":"tom","password":"pw"}' | jq -r .token >"$work/token"
release v4
all_run v4

# A killed service is reported.
stop go
eventually says 1 'of /production/go/ stopped reporting' configsync status
start go

# The status names the version in use, and the last rejection. Swift looks its commit up with its own permissions.
ends first 0 TERM
start_edge first 2
configsync auth role grant consumer-/production/ read /.configsync/sources/ --prefix >/dev/null
languages+=(swift)
echo "id: $id" >production/swift.yaml
since=$EPOCHSECONDS
release v5
start swift
each soon_reports "[0-9]+ $head [0-9]+ false -"
accepted=$head
# A return to the same keys would skip its rollout below, so these have one more.
sed -i '1i extra: 1' production/*.yaml
release reject
each soon_reports "[0-9]+ $accepted [0-9]+ false [0-9]+ [0-9]+ version is not supported"
is_rejecting() { # LANGUAGE
  local revision contact rejected time
  read -r revision _ contact _ rejected time _ <<<"$(<"$work/$1.status")"
  ((revision < changed && changed <= rejected && since <= contact && contact <= EPOCHSECONDS && since <= time && time <= EPOCHSECONDS))
}
changed=$(revision_of /production/go/version)
for language in "${languages[@]}"; do eventually is_rejecting "$language"; done
sed -i /^extra:/d production/*.yaml
release v6
accepted=$head
each soon_reports "[0-9]+ $head [0-9]+ false [0-9]+ [0-9]+ version is not supported"

# A canary's status names the candidate, until it is withdrawn.
steps '{percent: 100, bake: 10m}'
commit_as 'Stage commits'
goes_live
eventually rollout /production/ --at-least 5
each version_for v7
commit_as 'Release v7'
each soon_reports "[0-9]+ $head [0-9]+ true .*"
says 0 '' configsync rollout abort "$head" --reason Test
each soon_reports "[0-9]+ $accepted [0-9]+ false .*"
revert "$head"
goes_live
quit swift
unset 'languages[-1]'

# A rejected retry fails a rollout, a crash is a setback, and a candidate is never saved.
eventually is_listed 4
fails_rollout() { # LANGUAGE
  propose reject "production/$1"
  eventually record_is '"\(.failure.commit) \(.failure.signal)"' "$head rejected"
  has_saved "$1" v6
  revert "$head"
  goes_live
}
each fails_rollout
each version_for exit
commit_as 'Release exit'
eventually record_is '[.prefixes[].faults.lastSetback.kind] | join(" ")' 'crash crash crash crash'
each has_saved v6
