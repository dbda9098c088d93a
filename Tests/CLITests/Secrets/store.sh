#!/usr/bin/env bash
# tier: integration
# needs: none
# Clients of etcd use encrypted keys as others, within their rights.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
compare() { printf '%s\n\n%s\n\n\n' "$1" "${2:-get /private/a}" | etcdctl txn; }

serve
etcdctl put /private/a one
same "$(revision_of /private/a)" 2
says 0 one etcdctl put /private/a two --prev-kv
etcdctl put /private/a --ignore-value
has /private/a two
has /private/a one --at 2
says 0 $'SUCCESS\n\n/private/a\ntwo' compare 'value("/private/a") = "two"'
says 0 FAILURE compare 'value("/private/a") = "one"' 'put /private/a wrong'
says 0 SUCCESS compare 'value("/private/a") != "one"' 'put /private/b three'
says 1 "can't compare VALUE by LESS" compare 'value("/private/a") < "x"'
says 1 "can't sort by VALUE" etcdctl get --prefix /private/ --sort-by VALUE --keys-only
says 0 '"value":"dHdv"}' curl -s "$CONFIGSYNC_ENDPOINTS/v3/kv/range" -d '{"key": "L3ByaXZhdGUvYQ=="}'
says 1 "reserved for encrypted values" etcdctl put /forged $'\xf7cs\x9dA\xe8+\x01'
says 0 "(sealed)" configsync history /private/a
says 0 three etcdctl del /private/b --prev-kv
background watch etcdctl watch --prefix /private/ --rev 2 --prev-kv
eventually grep -q DELETE "$work/watch.log"
same "$(grep -v / "$work/watch.log" | head -5 | xargs)" "PUT one PUT one two"

for user in root writer; do etcdctl user add "$user:password"; done
etcdctl user grant-role root root
etcdctl role add writer; etcdctl user grant-role writer writer
etcdctl role grant-permission writer --prefix write /private/
etcdctl auth enable
export ETCDCTL_USER=writer:password
etcdctl put /private/a four

# The rights are checked before the master key is needed.
mv "$work/master.key" "$work/away.key"
says 1 "can't read" configsync secret master status --user root:password
says 1 "permission denied" etcdctl get /private/a
says 1 "permission denied" compare 'value("/private/a") < "x"'
export ETCDCTL_USER=root:password
says 1 "the master key is unavailable" etcdctl get /private/a
says 1 "the master key is unavailable" etcdctl put /private/a five
says 5 "canceled by the server" etcdctl watch /private/a --rev 2
says 1 "the master key is unavailable" configsync watch /private/a --from-revision 2 --user root:password
mv "$work/away.key" "$work/master.key"
eventually has /private/a four --user root:password
