#!/usr/bin/env bash
# tier: integration
# needs: nginx
# The examples with a shell and nginx follow commits, and APISIX gets its layout of keys.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve
take_example repository
change production/web.yaml "s/8081/${ports[3]}/"
# The example calls `configsync`, and a release's binary has another name.
mkdir "$work/bin" && ln -s "$program" "$work/bin/configsync"
export PATH=$work/bin:$PATH
background worker "$program" exec --prefix /production/worker/ -- "$project/Examples/shell/worker.sh"
background web env -C "$work" "$project/Examples/nginx/run.sh"
page() { curl -s "http://127.0.0.1:${ports[3]}/hello"; }
rollout /production/ --at-least 2
eventually says 0 Welcome page
logs worker 'taking 20 jobs at a time from orders'

sed -i 's/size: 20/size: 50/; s/Welcome/Hello "you";/' production/*.yaml
publish
says 0 '2 of 2' rollout /production/ --at-least 2
eventually says 0 'Hello "you";' page
logs worker 'taking 50 jobs'

sed -i 's/maxBody: 1m/maxBody: plenty/' production/*.yaml
publish
says 1 '"client_max_body_size" directive invalid value' rollout /production/web/
says 0 Hello page
has /apisix/routes/orders '{"id":"orders","upstream_id":"api","uri":"/orders/*"}'
has /apisix/upstreams/api '{"id":"api","nodes":{"127.0.0.1:8080":1},"type":"roundrobin"}'
ends worker 0 TERM
