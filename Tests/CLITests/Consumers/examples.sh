#!/usr/bin/env bash
# The examples with Hummingbird, a shell and nginx follow commits, and APISIX gets its layout of keys.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve
take_example repository
change production/web.yaml "s/8081/${ports[3]}/"
export PATH=${program%/*}:$PATH LIMITS_CACHE=$work/limits.cache
background api limits-example "${ports[2]}"
background worker "$program" exec --prefix /production/worker/ -- "$project/Examples/shell/worker.sh"
background web env -C "$work" "$project/Examples/nginx/run.sh"
order() { curl -s -X POST "http://127.0.0.1:${ports[2]}/orders/$1"; }
page() { curl -s "http://127.0.0.1:${ports[3]}/hello"; }
rollout /production/ --at-least 3
eventually says 0 'at most 10 items' order 15
eventually says 0 Welcome page
logs worker 'taking 20 jobs at a time from orders'

sed -i 's/Order: 10/Order: 20/; s/size: 20/size: 50/; s/Welcome/Hello "you";/' production/*.yaml
publish
says 0 '3 of 3' rollout /production/ --at-least 3
says 0 'reserved for 900.0 seconds, with a discount' order 15
eventually says 0 'Hello "you";' page
logs worker 'taking 50 jobs'

sed -i 's/Order: 20/Order: 2/; s/maxBody: 1m/maxBody: plenty/' production/*.yaml
publish
says 1 'no order could get the discount' rollout /production/api/
says 1 '"client_max_body_size" directive invalid value' rollout /production/web/
says 0 reserved order 15
says 0 Hello page
has /apisix/routes/orders '{"id":"orders","upstream_id":"api","uri":"/orders/*"}'
has /apisix/upstreams/api '{"id":"api","nodes":{"127.0.0.1:8080":1},"type":"roundrobin"}'
ends worker 0 TERM
ends api 0 TERM

stop server
background api limits-example "${ports[2]}"
eventually says 0 'at most 20 items' order 21
