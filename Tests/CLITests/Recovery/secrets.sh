#!/usr/bin/env bash
# A secret can be rolled back although its ciphertext has changed since, and a rotation outside Git is never reported as undone.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
ship() { commit && apply --secret-folder "$work/mounted" >/dev/null; }

serve
mkdir "$work/mounted" && printf one >"$work/mounted/token"
echo 'rollbacks: always' >>configsync.yaml
echo 'token: !from file:token' >api.yaml && seal db.yaml password good && ship
first=$(revision_of /db/password)
printf two >"$work/mounted/token" && apply --secret-folder "$work/mounted" >/dev/null
says 1 '/api/token have since been rotated' configsync rollback --to "$first"
says 1 'restore the secret in Vault' configsync rollback --to "$first" --emergency --reason incident

seal db.yaml password bad && ship
seal db.yaml password bad && ship
bad=$(revision_of /db/password)
says 1 "can't be merged without a key" configsync rollback "$bad"
configsync rollback "$bad" --emergency --reason incident >/dev/null
seal db.yaml password bad
says 1 suspended ship
has /db/password good
seal db.yaml password good && echo 'size: 1' >web.yaml && ship
has /web/size 1
has /db/password good

good=$(revision_of /web/size)
seal db.yaml password worse && ship
seal db.yaml password worse && ship
echo "freeze: [{cron: '0 $(date -u +%-H) * * *', duration: 3h}]" >>configsync.yaml && ship
configsync rollback --to "$good" >/dev/null
apply --secret-folder "$work/mounted" >/dev/null
has /db/password good
