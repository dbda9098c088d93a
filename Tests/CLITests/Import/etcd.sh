#!/usr/bin/env bash
# tier: slow
# needs: etcd python:etcd3
# After an import of 10,000 keys from etcd the plan is empty, and an edit changes one key.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve_etcd --max-txn-ops 20000
"$(python_of etcd3)" - "${ports[0]}" <<'END'
import sys, etcd3
client = etcd3.client("127.0.0.1", sys.argv[1])
values = [b"80", b"1.10", b'{"a": [1]}', b"${/a}", b"", b"no", "é".encode()]
items = {f"/shop/eu-{n % 2}/app-{n // 200}/key-{n}": values[n % 7] for n in range(9998)}
items |= {"/shop/logo.png": bytes(range(256)), "/shop/app.conf": b"a\r\nb\r\n", "/shop2/other": b"1"}
client.transaction([], [client.transactions.put(*item) for item in items.items()], [])
client.put("/shop/leader", "me", lease=client.lease(3600))
END
says 1 '/shop/leader: it is attached to a lease' configsync import --from "$CONFIGSYNC_ENDPOINTS" --prefix /shop "$work/shop"
logs commands 'imported 10000 keys'
cd "$work/shop" || exit
# Neither setting may change what is committed.
git config core.autocrlf true
echo '*.png' >"$work/ignored"
git config core.excludesFile "$work/ignored"
commit
says 0 '10000 keys' configsync validate --rev HEAD
# The exit code says that the store lacks the commit.
says 1 'no keys changed' configsync plan
etcdctl get --prefix /shop >"$work/before"
says 0 '1 applied' apply --repo .
etcdctl get --prefix /shop | cmp - "$work/before"
sed -i 's/^key-0: 80/key-0: 81/' config/eu-0/app-0.yaml
commit
says 0 '+1 -0' apply
has /shop/eu-0/app-0/key-0 81
