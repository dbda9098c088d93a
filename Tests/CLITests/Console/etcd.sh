#!/usr/bin/env bash
# tier: slow
# needs: chromium etcd python:browser
# The console of a reconciler for a real etcd, which has secrets in clear text.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/console.sh"
printf 'a: 1\nb: 1\nc: 1\n' | tee api.yaml >web.yaml
seal web.yaml token canary-secret
commit
printf 'a: 2\nb: 1\nd: 1\n' >api.yaml
commit
serve_etcd --bcrypt-cost 4
background run "$program" run --history full --interval 200ms --secret-key "$key" --allow-unencrypted-secrets \
  --user root:rootpw --listen-console "$CONSOLE"
eventually has /api/a 2
has /web/token canary-secret
eventually answers status '.sources[0].hasRepository' true
browse beside_etcd
answers 'search?q=canary' .total 0
answers 'prefixes?left=/api&right=/web' '[.same, [.rows[].key]]' '[1,["a","c","d","token"]]'
post sync '{"source": "acme"}'
eventually answers 'source?name=acme' .sync.outcome synced
says 0 'in sync at' configsync sync

add_users /web/
says 22 'Sign in first' ask status
# On a busy machine a stream to etcd breaks now and then, which must not change the answer.
for _ in {1..100}; do says 22 'Incorrect user name or password' post session '{"name": "guest", "password": "wrong"}'; done
post session '{"name": "guest", "password": "guestpw"}'
answers status '[.keys, .sources]' '[4,[]]'
answers 'changes?from=1&to=live' '[.rows[].new]' '["1","1","1",{"sealed":true}]'
etcdctl role grant-permission guest read /.configsync/sources/ --prefix
eventually says 22 'Permission denied' post sync '{"source": "acme"}'
answers status '.sources[0] | [.hasRepository, .isRepositoryDenied]' '[false,true]'
etcdctl role grant-permission guest write /.configsync/sources/acme/ring
eventually post sync '{"source": "acme"}'
eventually answers 'source?name=acme' '[.sync.by, .sync.outcome]' '["guest","synced"]'
etcdctl role revoke-permission guest /web/ --prefix
says 22 'permission denied' ask blame 2>/dev/null || answers blame .total 0
etcdctl user delete guest
eventually says 22 'Sign in first' ask status
