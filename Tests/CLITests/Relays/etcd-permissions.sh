#!/usr/bin/env bash
# tier: slow
# needs: newest-etcd
# In front of etcd, two chained relays check each caller by trying its token.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
# shellcheck source=Tests/CLITests/Relays/relay.sh
. "$(dirname "$0")/relay.sh"

as() { via zone etcdctl --user "$1:pw" "${@:2}"; }

OTHER_ETCD=$("$project/Scripts/newest-etcd.sh") serve_etcd --bcrypt-cost 4
mkdir app
echo 'size: 1' >app/api.yaml
echo 'size: 1' >app/web.yaml
publish
for name in root relay api tom; do etcdctl user add "$name:pw" >/dev/null; done
configsync auth init --source acme --admin root --consumer relay=/app/ --consumer api=/app/api/ \
  --reader tom=/app/api/ >/dev/null
start_relay region 2 --prefix /app/ --user relay:pw
via region start_relay zone 3 --prefix /app/ --user relay:pw
via zone has /app/api/size 1

etcdctl auth enable >/dev/null
export CONFIGSYNC_USER=root:pw
eventually says 1 'user name is empty' via zone etcdctl get /app/api/size
says 1 'user name is empty' via zone etcdctl put /.configsync/consumers/app/x 1

# etcd tells only root its version.
ends region 0 TERM
spawn_relay region 2 --prefix /other/ --user relay:pw
logs region "no permission to read the prefix '/other/'"
stop region
start_relay region 2 --prefix /app/ --user relay:pw
eventually says 0 /app/api/size as tom get --prefix /app/api/
says 1 'permission denied' as tom get --prefix /app/
says 1 'permission denied' as tom put /app/api/size 2
says 0 OK as root put /other 1

# Only a caller that may write records is counted.
CONFIGSYNC_USER=api:pw via zone background api "$program" render --prefix /app/api/ --out "$work/api.json" --instance api-1
CONFIGSYNC_USER=tom:pw via zone background tom "$program" render --prefix /app/api/ --out "$work/tom.json" --instance tom-1
change app/api.yaml 's/1/2/'
rollout /app/api/
eventually says 0 2 cat "$work/tom.json"
logs tom "can't write its consumer record"
same "$(configsync status -o json | jq -c '[.consumers[] | [.instance, .relay]]')" '[["api-1","region"]]'
