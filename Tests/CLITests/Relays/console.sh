#!/usr/bin/env bash
# tier: slow
# needs: chromium python:browser
# timed: a relay has 3 s to sign off
# The console lists chained relays below their upstream, and marks one that has stopped reporting.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/../Console/console.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
source "$project/Tests/CLITests/Relays/relay.sh"
serve_plain --listen-console "$CONSOLE"
mkdir app && echo 'size: 1' >app/api.yaml
publish
answers relays .count 0

# The name of the lower relay sorts first, and its label looks like markup.
start_relay region 2 --prefix /app/ --prefix /shared/ --label region=eu --record-ttl 5s
via region start_relay edge 3 --prefix /app/ --label 'zone=<b>a</b>' --record-ttl 10m
via edge background service "$program" render --prefix /app/api/ --out "$work/api.json" --instance api-1
eventually answers relays '[.relays[] | [.name, .parent, .consumers, .lagSeconds]]' '[["edge","region",1,0],["region",null,0,0]]'
EDGE=${pids[edge]} REGION=${pids[region]} browse relays
