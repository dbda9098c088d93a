#!/usr/bin/env bash
# tier: slow
# needs: consul namespaces python:consul traefik vault
# Traefik, consul-template's engine, `consul watch` and py-consul follow commits, with permissions enabled. They survive an
# outage, another relay and a restore.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rn bash "$0" "$@"
ip link set lo up
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
source "${0%/*}/relay.sh"

route() { printf 'http: {middlewares: {tag: {headers: {customRequestHeaders: {%s}}}}}\n' "$1" >traefik.yaml && publish; }
serve_plain --bcrypt-cost 4
route 'A: one'
for user in root edge; do etcdctl user add "$user:pw"; done >/dev/null
configsync auth init --source acme --admin root --reader edge=/traefik/ >/dev/null
configsync auth enable >/dev/null
export CONFIGSYNC_USER=root:pw CONSUL_HTTP_ADDR=127.0.0.1:${ports[3]} CONSUL_HTTP_TOKEN=edge:pw CHECKPOINT_DISABLE=1
relay() { start_relay "$1" 2 --prefix /traefik/ --listen-http "http://$CONSUL_HTTP_ADDR" --serve-stale; }
relay one

background traefik env -C "$work" traefik --global.checkNewVersion=false --api.insecure --entryPoints.traefik.address="127.0.0.1:${ports[4]}" \
  --entryPoints.web.address="127.0.0.1:${ports[5]}" --providers.providersThrottleDuration=100ms \
  --providers.consul.endpoints="$CONSUL_HTTP_ADDR" --providers.consul.token="$CONSUL_HTTP_TOKEN"
background watch consul watch -type keyprefix -prefix traefik/ "jq -r 'map(.Value | @base64d) | add' >>$work/watch.seen"
background python "$(python_of consul)" -c '
import consul, sys, time
client, index = consul.Consul(), None
while True:
    try:
        index, items = client.kv.get("traefik/", recurse=True, index=index)
        print(b"".join(item["Value"] for item in items).decode(), file=open(sys.argv[1], "a"), flush=True)
    except (OSError, consul.ConsulException):
        time.sleep(0.5)' "$work/python.seen"
serve_vault
cat >"$work/agent.hcl" <<END
auto_auth { method "token_file" { config = { token_file_path = "$work/token" } } }
template {
  contents = "{{ range tree \"traefik\" }}{{ .Value }}{{ end }}\n"
  destination = "$work/rendered"
  command = "cat $work/rendered >>$work/template.seen"
}
END
background agent vault agent -config "$work/agent.hcl"

all_have() {
  same "$(curl -s "127.0.0.1:${ports[4]}/api/http/middlewares/tag@consul" | jq -r '.headers.customRequestHeaders | add')" "$1" \
    && same "$(tail -qn 1 "$work"/{watch,python,template}.seen | xargs)" "$1 $1 $1"
}
eventually all_have one
configsync snapshot save "$work/backup" >/dev/null
route 'A: two, B: more'
eventually all_have twomore
route 'A: two'
eventually all_have two
git revert --no-edit HEAD >/dev/null && publish
eventually all_have twomore

stop server
eventually is_offline one
all_have twomore
serve_plain
route 'A: three'
eventually all_have three

stop one
relay two
route 'A: four'
eventually all_have four

stop server
rm -r "$work/data"
configsync snapshot restore "$work/backup" --data-dir "$work/data" --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}" >/dev/null
serve_plain --initial-cluster-token restored
logs two restored
all_have four
says 1 suspended apply
configsync resume --source acme --reason restored >/dev/null
route 'A: five'
eventually all_have five
for name in watch python template; do same "$(uniq "$work/$name.seen" | xargs)" 'one twomore two twomore three four five'; done
