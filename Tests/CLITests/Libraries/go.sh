#!/usr/bin/env bash
# tier: integration
# needs: go
# timed: a unit test gives each of two addresses 2 s to respond
# The Go library passes its unit tests, and the example in its README runs against a relay.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

library=$project/Clients/go
export GOCACHE=$project/.build-etcd/go-cache CONFIGSYNC_RELAYS=http://127.0.0.1:${ports[3]} CONFIGSYNC_PROGRAM=api
go_in() { env -C "$1" go "${@:2}"; } # DIRECTORY ARGUMENT...
# The test runner blocks signals, and children inherit that.
start_service() { : >"$work/service.log" && background service env --default-signal=TERM "$work/example/service"; }
has_no_consumers() { same "$({ configsync status -o json || (($? == 1)); } | jq '.consumers | length')" 0; }

says 0 ok go_in "$library" test -race -count 1 .

mkdir "$work/example"
awk '/^```/ { inside = $0 == "```go"; next } inside' "$library/README.md" >"$work/example/main.go"
printf 'module service\ngo 1.19\nrequire configsync v0.0.0\nreplace configsync => %s\n' "$library" >"$work/example/go.mod"
prints_nothing gofmt -l "$work/example"
go_in "$work/example" build -race -buildvcs=false .

serve_plain
mkdir production
echo 'timeout: 5s' >production/api.yaml
publish
background relay "$program" relay --prefix /production/ --record-ttl 10m \
  --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "$CONFIGSYNC_RELAYS"
eventually curl -fsS "$CONFIGSYNC_RELAYS/config/v1/production/api/"
start_service
logs service 'the timeout is 5s'
test -s .config-cache/api
prints_nothing git status --porcelain

change production/api.yaml s/5s/soon/
eventually says 1 'timeout must be a positive duration' rollout /production/api/ --at-least 1
ends service 0 TERM
eventually has_no_consumers

# It restarts on its saved copy.
start_service
logs service 'the timeout is 5s'
change production/api.yaml s/soon/90s/
logs service 'the timeout is 1m30s'
ends service 0 TERM
