#!/usr/bin/env bash
# tier: integration
# needs: none
# The reconciler opens secrets, writes only those that differ, and needs no key for other changes.
# shellcheck source=Tests/CLITests/scenario.sh disable=SC2016  # `$` is configsync's, not the shell's.
. "$(dirname "$0")/../scenario.sh"

cat >>configsync.yaml <<'END'
layers: {production: [base]}
files: [{match: '*/db.yaml', schema: schema.json}, {match: doc.json, encode: document}]
policies: [policy.jsonnet]
END
echo '{"properties": {"password": {"minLength": 6}}}' >schema.json
echo 'function(config, previous) assert config.production.db.password == {"$sealed": "string"}; []' >policy.jsonnet
seal base/db.yaml password 'first"${/x}'
mkdir production; echo 'url: u:${./password}@h' >production/db.yaml
echo '{"copy": "${/production/db/password}"}' >doc.json
seal doc.json pin 42 --type integer
commit
says 0 '/doc = {"copy":"(sealed)","pin":"(sealed)"}' configsync build

# A store without a master key gets secrets only on request, and a plan still hides them.
serve_plain
says 1 "--encryption-config" apply
says 0 "1 applied" apply --allow-unencrypted-secrets
git rm -q doc.json; commit
says 1 '- /doc = {"copy":"(sealed)"' configsync plan
git reset -q --hard HEAD^
stop server; serve
says 0 "refreshed  /production/db/password" apply
has /production/db/url 'u:first"${/x}@h'
has /doc '{"copy":"first\"${/x}","pin":42}'
says 0 "no keys changed" configsync plan --secret-key "$key"

written=$(revision_of /production/db/password)
says 0 committed configsync secret rotate --secret-key "$key"
says 1 "password: (sealed), same value" configsync plan --secret-key "$key"
says 1 "password: (sealed), same value" configsync plan --secret-key "$key" --base HEAD^
says 1 "(sealed) → (sealed), not compared" configsync plan --base HEAD^
says 1 secret.unopened configsync apply
says 0 "+0 -0" apply
echo 'a: 1' >plain.yaml; commit
says 0 "secrets are not compared" configsync apply
has /plain/a 1
same "$(revision_of /production/db/password)" "$written"

# A new rule for an unchanged secret needs the key.
sed -i s/6/60/ schema.json; commit
says 1 secret.unopened configsync apply
git revert --no-edit HEAD
seal base/db.yaml password short; commit
says 0 secret.unchecked configsync validate
says 1 "violates the rule at schema.json:1" apply
seal base/db.yaml password second; commit
says 1 "(sealed) → (sealed), other value" configsync plan --secret-key "$key" --out "$work/plan"
says 1 "sealed for repository 'acme'" apply --secret-repository other
says 0 "1 applied" apply "$work/plan"
has /production/db/url u:second@h

etcdctl put /production/db/password "by hand"
says 1 drifted configsync apply
says 0 stores configsync secret hold "$key" --source acme
says 0 corrected configsync apply
has /production/db/password second

# A commit may change roles and secrets together.
printf 'apiVersion: configsync/v1\nroles: {db: [{prefix: /production/, access: read}]}\n' >access.yaml
seal base/db.yaml password third-one; commit
says 0 "1 applied" configsync apply
says 0 db configsync auth role list
has /production/db/password third-one

mkdir "$work/mounted"; echo one >"$work/mounted/token"; ln -s "$key" "$work/mounted/link"
for path in link "$key" missing; do
  echo "token: !from file:$path" >from.yaml; commit
  says 1 "there is no file '$path'" apply --secret-folder "$work/mounted"
done
echo "token: !from file:token" >from.yaml; commit
says 0 "1 applied" apply --secret-folder "$work/mounted"
# A bad value in another store is not published, and holds up no commit.
printf 'a\0b' >"$work/mounted/token"
echo 'a: 2' >plain.yaml; commit
says 0 "contains a NUL" apply --secret-folder "$work/mounted"
has /plain/a 2
has /from/token one
cat >"$work/run.yaml" <<END
apiVersion: configsync/v1
drift: report
sources:
  - {name: acme, url: $PWD, interval: 100ms, secrets: {keyFiles: [$key], folder: $work/mounted, refresh: 0s}}
END
background daemon "$program" run --config "$work/run.yaml"
# These are more changes than the reconciler corrects within an hour.
for value in {1..8}; do
  echo "$value" >"$work/mounted/token"
  eventually has /from/token "$value"
done
says 0 '"versions":{"file:token":"2' etcdctl get --prefix /.configsync/sources/acme/corrections/
