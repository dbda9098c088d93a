#!/usr/bin/env bash
# tier: integration
# needs: none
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
configsync rollback --to "$good" --restore-secrets >/dev/null
apply --secret-folder "$work/mounted" >/dev/null
has /db/password good

# A leaked password returns only with --restore-secrets.
sed -i /^freeze/d configsync.yaml && commit && apply --secret-folder "$work/mounted" --during-freeze over >/dev/null
echo 'size: 2' >web.yaml && ship
before=$(revision_of /web/size)
seal db.yaml password rotated && ship
rotation=$(git rev-parse --short=9 HEAD)
echo 'size: 3' >web.yaml && ship
says 0 "the earlier secret of /db/password returns, which commit $rotation replaced" configsync rollback --to "$before" --restore-secrets --dry-run
says 0 'stay as they are: /db/password' configsync rollback --to "$before"
apply --secret-folder "$work/mounted" >/dev/null
has /web/size 2
has /db/password rotated

# An emergency rollback keeps it, too, and so does the reconciler when it corrects drift.
before=$(revision_of /web/size)
seal db.yaml password newest && echo 'size: 4' >web.yaml && ship
says 0 'stay as they are: /db/password' configsync rollback --to "$before" --emergency --reason incident
says 1 suspended ship
has /web/size 2
has /db/password newest
echo 'size: 2' >web.yaml && ship
has /db/password newest

# A secret that was removed returns with the keys that need it, unless --keep-secrets refuses that.
echo 'size: 5' >web.yaml && ship
before=$(revision_of /web/size)
git rm -q db.yaml && ship
says 1 "can't be kept apart" configsync rollback --to "$before" --keep-secrets
says 0 'the earlier secret of /db/password returns' configsync rollback --to "$before"
apply --secret-folder "$work/mounted" >/dev/null
has /db/password newest

# With the settings omitted, a second schema refuses a new secret that violates it, but not a live one.
mkdir .schemas && echo '{}' >.schemas/any.json
echo '{"properties": {"password": {"minLength": 10}}}' >.schemas/db.json
echo 'files: [{match: db.yaml, schema: .schemas/any.json}, {match: db.yaml, schema: .schemas/db.json}]' >>configsync.yaml
echo 'pool: 1' >>db.yaml && ship
seal db.yaml password short
commit && says 1 'with its secrets decrypted' apply --secret-folder "$work/mounted"
seal db.yaml password long-enough-now && ship
has /db/password long-enough-now
