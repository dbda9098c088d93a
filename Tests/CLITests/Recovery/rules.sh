#!/usr/bin/env bash
# tier: integration
# needs: none
# A rollback that goes first takes its revision's policy and permissions along, and an owner can repeat one that was denied.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
grant() { printf 'apiVersion: configsync/v1\nroles: {web: [{prefix: %s, access: read}]}\nbindings: [{role: web, identities: [web]}]\n' "$1" >access.yaml; }
as() { GIT_AUTHOR_EMAIL=$1@example.com "${@:2}"; }
attempt() { apply >/dev/null 2>&1 || true; }

serve_plain
mkdir config policies
printf 'root: config\nrollbacks: always\nowners: {/: [ada@example.com]}\nonCall: [bob@example.com]\n' >>configsync.yaml
echo 'size: 8' >config/db.yaml && echo 'port: 80' >config/web.yaml && grant /web/ && publish
role=$(configsync auth role show web)

echo 'policies: [policies/*.jsonnet]' >>configsync.yaml
echo "function(config, previous) [{key: k, message: 'too large'} for k in ['/db/size'] if config[k] > 2]" >policies/size.jsonnet
grant /db/ && change config/db.yaml s/8/1/
bad=$(revision_of /db/size)
echo 'port: [' >config/web.yaml && commit && attempt
says 1 'only owners may roll back permissions' as bob configsync rollback "$bad"
says 0 'web loses /db/' configsync rollback "$bad"
attempt
has /db/size 8
same "$(configsync auth role show web)" "$role"
echo 'port: 81' >config/web.yaml && publish

# A revert can't bring along a permission of its own.
change config/db.yaml s/8/2/
echo 'port: [' >config/web.yaml && commit
git revert --no-edit HEAD~ >/dev/null && grant /db/ && git commit -qa --amend --no-edit && attempt
has /db/size 8
same "$(configsync auth role show web)" "$role"
echo 'port: 82' >config/web.yaml && publish

change config/db.yaml s/8/3/
as eve git revert --no-edit HEAD >/dev/null
says 1 'does not own' apply
configsync rollback "$(revision_of /db/size)" >/dev/null
apply >/dev/null
has /db/size 8

change config/db.yaml s/8/4/
echo "freeze: [{cron: '0 $(date -u +%-H) * * *', duration: 3h}]" >>configsync.yaml && publish
as eve git revert --no-edit HEAD~ >/dev/null && attempt
says 1 'does not own' configsync status
as bob configsync rollback "$(revision_of /db/size)" >/dev/null && attempt
has /db/size 8
