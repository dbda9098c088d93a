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

# A password that was sealed since doesn't return in plaintext, and a document's other fields do return.
sed -i /^files/d configsync.yaml && echo 'files: [{match: doc.yaml, encode: document}]' >>configsync.yaml
echo 'host: good' >doc.yaml && seal doc.yaml password first && echo 'password: leaked' >mail.yaml && ship
before=$(revision_of /doc)
seal mail.yaml password rotated && seal doc.yaml password second && ship
sed -i s/good/bad/ doc.yaml && ship
for emergency in '' --emergency; do
  says 0 'stay as they are: /doc, /mail/password' configsync rollback --to "$before" $emergency --dry-run
done
configsync rollback --to "$before" --emergency --reason incident >/dev/null
has /mail/password rotated
has /doc '{"host":"good","password":"second"}'
configsync rollback --to "$before" >/dev/null
apply --secret-folder "$work/mounted" >/dev/null
has /mail/password rotated

# One commit of a revision goes back without the rotation beside it.
sed -i s/good/draft/ doc.yaml && commit
seal doc.yaml password third && commit
sed -i s/draft/bad/ doc.yaml && ship
bad=$(git rev-parse --short=9 HEAD)
says 0 "configsync rollback $bad" configsync rollback HEAD --emergency --reason incident
has /doc '{"host":"good","password":"third"}'
configsync rollback HEAD >/dev/null
apply --secret-folder "$work/mounted" >/dev/null

# A URL gets its earlier host with the current password, also without a clone.
# shellcheck disable=SC2016
printf 'host: good.internal\nurl: "pg://shop:${./password}@${./host}/shop"\n' >shop.yaml && seal shop.yaml password first && ship
before=$(revision_of /shop/host)
sed -i s/good.internal/bad.internal/ shop.yaml && ship
(cd "$work" && says 0 '0 added, 2 changed' configsync rollback --to "$before" --emergency --dry-run)
says 0 '0 added, 2 changed' configsync rollback --to "$before" --emergency --dry-run
seal shop.yaml password second && ship
configsync rollback --to "$before" --emergency --reason incident >/dev/null
has /shop/url pg://shop:second@good.internal/shop
configsync rollback --to "$before" >/dev/null
apply --secret-folder "$work/mounted" >/dev/null

# Keeping the secret of a commit doesn't make its rollback wait for a freeze.
before=$(git rev-parse HEAD)
seal shop.yaml password third && sed -i s/good.internal/bad.internal/ shop.yaml && ship
echo "freeze: [{cron: '0 $(date -u +%-H) * * *', duration: 3h}]" >>configsync.yaml && ship
configsync rollback --to "$before" >/dev/null
apply --secret-folder "$work/mounted" >/dev/null
has /shop/url pg://shop:third@good.internal/shop
sed -i /^freeze/d configsync.yaml && commit && apply --secret-folder "$work/mounted" --during-freeze over >/dev/null

# A rotation that waits stays on the branch, unless it is rejected.
echo 'size: 6' >web.yaml && ship
seal shop.yaml password fourth && commit
says 0 'are not live yet, and are not reverted' configsync rollback --to "$before" --dry-run
configsync reject HEAD --reason 'wrong password' >/dev/null
says 0 'refused or rejected commits are reverted' configsync rollback --to "$before"
echo 'size: 7' >web.yaml && commit
apply --secret-folder "$work/mounted" >/dev/null
has /web/size 7
has /shop/password third

# The consent to one value in plaintext publishes no other.
echo 'url: pg://shop:hunter2@db' >leak.yaml && commit
git init -q --bare "$work/origin.git" && git remote add origin "$work/origin.git" && git push -qu origin HEAD
says 1 'would also cover /leak/url' configsync set web/demo 'smtp://guest:guest@mail' --new --allow-plaintext --push --source acme
