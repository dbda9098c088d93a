#!/usr/bin/env bash
# tier: slow
# needs: go javac node
# timed: a library has 5 s to sign off
# The examples in Go, Python, Java and Node follow a prefix through a relay, and report what they accept and reject.
# They also start from a saved copy, move to a second URL, and present a client certificate.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

examples=$project/Examples/http
languages=(go python java node)
url=http://127.0.0.1:${ports[3]}/config/v1/production/api/
reason='version must be a string, and pool.size an integer from 1 to 1000'
PATH=$PATH:$project/.build-etcd/node/bin
unset INSTANCE TOKEN TOKEN_FILE RELAY_USER CA_FILE CERT_FILE KEY_FILE

# With a long TTL, only a DELETE can remove an instance during the scenario.
start_edge() { # [HTTP-URL FLAG...]
  background relay "$program" relay --prefix /production/ --name edge --record-ttl 10m \
    --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "${1:-http://127.0.0.1:${ports[3]}}" "${@:2}"
}
set_config() { printf 'version: %s\npool: {size: %s}\n' "$1" "$2" >production/api.yaml && publish; } # VERSION SIZE
all_log() { for name in "${languages[@]}"; do logs "$name" "$1"; done; }
all_accept() { all_log "accepted: $1" && eventually rollout /production/api/ --at-least 4; }
consumers() { { configsync status -o json || (($? == 1)); } | jq -r "[.consumers[] | $1] | sort | join(\" \")"; } # FILTER
consumers_are() { prints_exactly "$2" consumers "$1"; }
has_rejected() { same "$(grep -cF "rejected: $reason" "$work/$1.log")" "$2"; } # NAME TIMES

rejections=0
all_reject() { # VERSION SIZE
  set_config "$1" "$2"
  rejections=$((rejections + 1))
  for name in "${languages[@]}"; do eventually has_rejected "$name" "$rejections"; done
  says 1 "$reason" rollout /production/api/ --at-least 4
  eventually consumers_are "select(.reason == \"$reason\") | .instance" "$instances"
}

(cd "$examples" && GOCACHE=$project/.build-etcd/go-cache go build -o "$work/follow" follow.go)
javac -J-XX:TieredStopAtLevel=1 -cp /usr/share/java/gson.jar -sourcepath "$project/Clients/java/src/main/java" \
  -d "$work/java" "$examples/Follow.java"

# The test runner blocks signals, and children inherit that.
start_client() { SAVED_COPY=$work/$1.saved background "$1" env --default-signal=TERM "${@:2}"; } # NAME PROGRAM...
all_start() { # URL...
  start_client go "$work/follow" "$@"
  start_client python python3 "$examples/follow.py" "$@"
  start_client java java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "/usr/share/java/gson.jar:$work/java" Follow "$@"
  start_client node node "$examples/follow.mjs" "$@"
  instances=$(for name in "${languages[@]}"; do echo "$HOSTNAME:${pids[$name]}"; done | LC_ALL=C sort | xargs)
}
all_leave() {
  ends go 0 TERM
  ends python 0 TERM
  ends java 143 TERM
  ends node 0 TERM
  eventually consumers_are .instance ''
}

serve_plain
start_edge
all_start "$url"

# The prefix has no keys yet, and its first version is invalid.
all_log 'poll failed'
mkdir production
all_reject '"1.9"' 0
consumers_are 'select(.accepted) | .instance' ''

set_config '"1.10"' 10
all_accept 'version 1.10, pool.size 10'
set_config '"1.11"' 1000
all_accept 'version 1.11, pool.size 1000'

# A value out of range, and wrong types.
all_reject '"1.11"' 1001
all_reject '"1.11"' '"10"'
all_reject '"1.11"' 1.5
all_reject '"1.11"' true
all_reject 1.11 10
git revert --no-commit HEAD~5..HEAD
publish
eventually rollout /production/api/ --at-least 4
consumers_are 'select(.rejected) | .instance' ''

# They keep their configuration during a restart of the relay, and get the commit that they missed.
ends relay 0 TERM
set_config '"1.12"' 12
start_edge
all_accept 'version 1.12, pool.size 12'
for name in "${languages[@]}"; do
  same "$(sed -n 's/.*accepted: version \([^,]*\),.*/\1/p' "$work/$name.log" | xargs)" '1.10 1.11 1.11 1.12'
done
consumers_are .instance "$instances"

# Without a relay, they start from the last version that they accepted.
all_reject '"1.13"' 0
all_leave
ends relay 0 TERM
for name in "${languages[@]}"; do same "$(stat -c %a "$work/$name.saved")" 600; done
certs=$work/certs
secure=https://127.0.0.1:${ports[4]}
configsync cert ca acme --dir "$certs" >/dev/null
configsync cert issue host --member --hosts 127.0.0.1 --dir "$certs" >/dev/null
configsync cert issue api --dir "$certs" >/dev/null
set_config '"1.14"' 14
CA_FILE=$certs/ca.pem CERT_FILE=$certs/api.pem KEY_FILE=$certs/api.key all_start "$url" "$secure/config/v1/production/api/"
all_log 'restored: version 1.12, pool.size 12'

# Only the second URL answers, and it requires a client certificate.
start_edge "$secure" --cert-file "$certs/host.pem" --key-file "$certs/host.key" --trusted-ca-file "$certs/ca.pem"
all_accept 'version 1.14, pool.size 14'
same "$(curl -s -w '%{http_code}' --cacert "$certs/ca.pem" "$secure/config/v1/production/api/" || true)" 000
all_leave
