#!/usr/bin/env bash
# tier: slow
# needs: etcd
# A one-line change of a large access.yaml takes few requests, on the built-in store and on etcd.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
reads() { curl -s "$CONFIGSYNC_ENDPOINTS/metrics" | awk '/^grpc_server_handled_total.*"(RoleGet|UserGet)"/ { n += $2 } END { print n + 0 }'; }

git init -q -b main "$work/plain"
cd "$work/plain"
echo 'size: 1' >app.yaml
for store in serve_plain serve_etcd; do
  {
    printf 'apiVersion: configsync/v1\nroles:\n'
    for n in $(seq 110); do echo "  r$n: [{prefix: /p$n/, access: read}]"; done
    echo 'bindings:'
    for n in $(seq 110); do echo "  - {role: r$n, identities: [u$n]}"; done
  } >access.yaml
  "$store"
  commit
  configsync apply --repo . >/dev/null
  whole=$(revision_of /.configsync/sources/default/access)

  sed -i 's/\[u7\]/[u7, ada]/; /r9:/a\  extra: [{prefix: /extra/, access: write}]' access.yaml
  commit
  says 1 'ada, a new user, gains /p7/' configsync plan --repo .
  before=$(reads)
  configsync apply --repo . >/dev/null
  same $(($(reads) - before)) 2
  same "$(revision_of /.configsync/sources/default/access)" "$whole"
  says 0 r7 etcdctl user get ada

  # A manual change is still found.
  etcdctl user grant-role ada r8 >/dev/null
  configsync apply --repo . >/dev/null
  same "$(etcdctl user get ada -w json | jq -c .roles)" '["r7"]'
  stop server
  rm -r "$work/data"
done
