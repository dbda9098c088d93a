#!/usr/bin/env bash
# tier: slow
# needs: etcd
# A consumer works with a real etcd, also after a restore, where the id stays and the revisions go back.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve_etcd --name default
printf 'size: 1\npin: canary\n' >app.yaml
publish
etcdctl snapshot save "$work/backup"
background render "$program" render --prefix /app/ --out "$work/app.yaml" --secret pin \
  --check "! grep -C1 13 \$CONFIGSYNC_FILE"
change app.yaml 's/1/2/'
rollout /app/
grep 'size: 2' "$work/app.yaml"
change app.yaml 's/2/13/'
says 1 'may contain a secret' rollout /app/
says 1 "rejected $(git rev-parse --short=9 HEAD)" configsync status

stop server
rm -r "$work/data"
"$("$project/Scripts/etcd35.sh" etcdctl)" snapshot restore "$work/backup" --data-dir "$work/data"
serve_etcd --name default
eventually grep 'size: 1' "$work/app.yaml"
configsync wait 2 --consumers /app/
