#!/usr/bin/env bash
# tier: slow
# needs: etcd
# A rollback that exceeds etcd's transaction limit is refused up front. If it is forced, smaller ones still pass it.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

serve_etcd
echo 'rollbacks: always' >>configsync.yaml
echo 'size: 1' >db.yaml && publish
for name in east west; do seq -f 'host%g: up' 100 >"$name.yaml" && publish; done
says 1 "200 keys exceed the store's transaction limit" configsync rollback --to "$(revision_of /db/size)"
configsync rollback --to "$(revision_of /db/size)" --force >/dev/null
configsync rollback "$(revision_of /west/host1)" >/dev/null
eventually apply
same "$(configsync get --prefix /)" '/db/size = 1'
