#!/usr/bin/env bash
# The examples in Go, Python, Java and Node follow a prefix through a relay, and report what they accept and reject.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

examples=$project/Examples/http
languages=(go python java node)
url=http://127.0.0.1:${ports[3]}/config/v1/production/api/
reason='version must be a string, and pool.size an integer from 1 to 1000'
PATH=$PATH:$project/.build-etcd/node/bin
unset INSTANCE TOKEN

# With a long TTL, only a DELETE can remove an instance during the scenario.
start_edge() {
  background relay "$program" relay --prefix /production/ --name edge --record-ttl 10m \
    --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "http://127.0.0.1:${ports[3]}"
}
set_config() { printf 'version: %s\npool: {size: %s}\n' "$1" "$2" >production/api.yaml && publish; } # VERSION SIZE
all_log() { for name in "${languages[@]}"; do logs "$name" "$1"; done; }
all_accept() { all_log "accepted: $1" && eventually rollout /production/api/ --at-least 4; }
consumers() { { configsync status -o json || true; } | jq -r "[.consumers[] | $1] | sort | join(\" \")"; } # FILTER
consumers_are() { same "$(consumers "$1")" "$2"; }
has_rejected() { same "$(grep -cF "rejected: $reason" "$work/$1.log")" "$2"; } # NAME TIMES

rejections=0
all_reject() { # VERSION SIZE
  set_config "$1" "$2"
  rejections=$((rejections + 1))
  for name in "${languages[@]}"; do eventually has_rejected "$name" "$rejections"; done
  says 1 "$reason" rollout /production/api/ --at-least 4
  eventually consumers_are "select(.reason == \"$reason\") | .instance" "$instances"
}

GOCACHE=$work/go CGO_ENABLED=0 go build -o "$work/follow" "$examples/follow.go"
javac -J-XX:TieredStopAtLevel=1 -cp /usr/share/java/gson.jar -d "$work/java" "$examples/Follow.java"

# The test runner blocks signals, and children inherit that.
unblocked=(env --default-signal=TERM)
serve_plain
start_edge
background go "$work/follow" "$url"
background python "${unblocked[@]}" python3 "$examples/follow.py" "$url"
background java "${unblocked[@]}" java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "/usr/share/java/gson.jar:$work/java" Follow "$url"
background node "${unblocked[@]}" node "$examples/follow.mjs" "$url"
instances=$(for name in "${languages[@]}"; do echo "$HOSTNAME:${pids[$name]}"; done | LC_ALL=C sort | xargs)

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

ends go 0 TERM
ends python 0 TERM
ends java 143 TERM
ends node 0 TERM
eventually consumers_are .instance ''
