#!/usr/bin/env bash
# tier: integration
# needs: none
# `exec --repo` and `render --repo` follow a working tree without a cluster or a key.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
mkdir base staging production
echo 'layers: {staging: [base], production: [base]}' >>configsync.yaml
printf 'pool: 1\nhost: db\n' >base/api.yaml
echo 'url: pg://app:${./password}@${./host}' >staging/api.yaml
seal staging/api.yaml password canary-staging
seal production/api.yaml password canary-production
seal staging/only.yaml token canary-token
printf '{"properties": {"pool": {"maximum": 9}}}' >.api.json
echo 'files: [{match: "*/api.yaml", schema: .api.json}]' >>configsync.yaml
# Any use of the context would fail.
export CONFIGSYNC_CONTEXT=missing CONFIGSYNC_USER=nobody
locally() { configsync exec --repo . --prefix /staging/api/ "$@"; }

says 7 'pool=1 password= url=' locally -- sh -c 'echo "pool=$POOL password=$PASSWORD url=$URL"; exit 7'
says 0 '/staging/api/password, /staging/api/url. To supply a value, set its variable: PASSWORD, URL' locally -- true
says 1 '' grep production "$work/commands.log"
same "$(PASSWORD=own locally -- printenv PASSWORD 2>/dev/null)" own
same "$(locally --secret-key "$key" -- printenv URL 2>/dev/null)" pg://app:canary-staging@db
says 0 ran configsync exec --repo . --prefix /staging/only/ -- echo ran
says 1 /staging/apj/ configsync exec --repo . --prefix /staging/apj/ -- echo ran
same "$(configsync build -o env --prefix /staging/api/ 2>/dev/null | paste -sd' ')" "HOST='db' POOL='1'"

background service "$program" exec --repo . --prefix /staging/api/ --settle-time 0s -- \
  sh -c 'echo "$POOL" >>"$0"; exec sleep 1000' "$work/starts"
background file "$program" render --repo . --prefix /staging/api/ --out "$work/api.json"
eventually holds "$work/starts" 1
configsync set staging/api/pool 2 >/dev/null
eventually holds "$work/starts" $'1\n2'
# Each process polls on its own, and skips a version that is replaced before its next poll.
eventually grep -q '"pool": *2' "$work/api.json"
sed -i 's/pool: 2/pool: 10/' staging/api.yaml
for name in service file; do logs $name '[schema.'; done
says 1 '[schema.' locally -- true
same "$(jq -c . "$work/api.json")" '{"host":"db","pool":2}'
echo 'other: 1' >production/more.yaml
sed -i 's/pool: 10/pool: 3/' staging/api.yaml
eventually holds "$work/starts" $'1\n2\n3'
eventually grep -q '"pool": *3' "$work/api.json"
same "$(grep -c omitted "$work/service.log")" 1
ends service 143 TERM
ends file 0 TERM

# A test that fails at once is not blamed on the keys.
rm "$work/commands.log"
says 7 'code 7' locally --settle-time 1h -- sh -c 'exit 7'
says 1 '' grep rejected "$work/commands.log"

mkdir -p teams/a && mv configsync.yaml teams/a/
says 2 'pass --path with one of teams/a' configsync set staging/api/pool 4
says 2 'pass --path with one of teams/a' locally -- true
