#!/usr/bin/env bash
# tier: slow
# needs: none
# Past a limit, a relay refuses quickly and names the flag. Wrong settings are errors.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
. "$(dirname "$0")/relay.sh"

says 2 '--prefix is required' configsync relay
says 2 '--prefix is empty' configsync relay --prefix ''
says 2 'loopback address' configsync relay --prefix /app/ --trust-local --listen-client-urls http://0.0.0.0:0
says 2 'needs --cert-file' configsync relay --prefix /app/ --listen-client-urls https://127.0.0.1:0
says 2 'is not of the form' configsync relay --prefix /app/ --listen-http 2391

serve
configsync put /app/size 1 >/dev/null
start_relay zone 2 --prefix /app/ --max-bytes 1000 --max-client-connections 3
says 2 "can't listen" configsync relay --prefix /app/ --listen-client-urls "${relays[zone]}"
says 2 'needs the endpoint of a relay' configsync status --consumers

# A replica that can't be kept current is served as stale.
configsync put /app/large "$(printf %01000d 0)" >/dev/null
eventually says 22 'raise --max-bytes' page zone /health
page zone /readyz >/dev/null
via zone has /app/size 1 --serializable
says 0 'no leader' curl -s "${relays[zone]}/v3/kv/range" -d '{"key":"L2FwcC9zaXpl"}'
configsync del /app/large >/dev/null
eventually via zone has /app/size 1

for name in one two three; do via zone background $name etcdctl watch /app/size; done
is_refused() { ! page zone /livez; }
eventually is_refused
logs zone 'has reached --max-client-connections'
stop one
eventually page zone /livez
