#!/usr/bin/env bash
# tier: quick
# needs: none
# `promote` repeats a commit's change, `diff --why` names its commit, and `plan` and `--explain` know a key's users.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
mkdir base staging production
echo 'layers: {staging: [base], production: [base]}' >>configsync.yaml
# shellcheck disable=SC2016 # A reference.
printf 'pool: 1\nurl: db://${./host}\n' >base/api.yaml
for name in staging production; do printf 'host: %s\npull: Always\n' $name >$name/api.yaml; done
echo 'a: 1' >production/web.yaml
git add -A && git commit -qm First --date 2020-01-01T00:00:00Z
git init -q --bare -b main "$work/origin.git"
git remote add origin "$work/origin.git" && git push -qu origin main
serve
sync_up() { git push -q && apply --repo "$work/origin.git" >/dev/null; }
sync_up

git switch -qc topic
configsync set staging/api/pool 5 >/dev/null && seal staging/api.yaml token canary-secret
git add -A && GIT_AUTHOR_NAME=Grace git commit -qm 'Raise the pool'
raise=$(git rev-parse HEAD)
git switch -q main && git merge -q --no-ff -m Merge topic && sync_up
why() { configsync diff production/api staging/api --why -o json | jq -c "[.changes[] | $1]" || true; }
same "$(why .why.title)" '["Raise the pool","Raise the pool","First","First"]'
says 1 "${raise:0:9} by Grace" configsync diff production/api staging/api --why

says 2 'rollout approve' configsync promote HEAD
says 2 'each cluster has its own revisions' configsync promote 19 --to production
says 1 "there is no environment 'prod'" configsync promote HEAD --to prod
says 0 'not promoted: /staging/api/token (a secret' configsync promote HEAD --to production --dry-run
prints_nothing git status --porcelain
says 2 'it is unknown whether' configsync promote "$raise" --to production --push --endpoints "http://127.0.0.1:${ports[5]}"
says 0 pushed configsync promote "$raise" --to production --push
git pull -q && sync_up
has /production/api/pool 5
says 0 "Promoted from staging: $raise" git log -1
says 0 'nothing to change' configsync promote "$raise" --to production --push
says 0 '+0 ~1 -0' configsync log /production/ -n 1

configsync set staging/api/host other >/dev/null && git commit -qam Move && sync_up
says 1 'staging after   other' configsync promote HEAD --to production
says 1 "'configsync set /production/api/host --from /staging/api/host" configsync promote HEAD --to production
same "$(why '.laterChange.title | values')" '["Move","Move"]'

configsync set staging/api/pool 500 >/dev/null && git commit -qam 'Too many' && git push -q
says 0 '' configsync reject "$(git rev-parse HEAD)" --reason 'Too many'
says 1 'was rejected' configsync promote HEAD --to production
git revert --no-edit HEAD >/dev/null && sync_up

background picky "$program" render --prefix /staging/api/ --instance picky-1 --out "$work/picky.json" \
  --check "! grep -q 777 \"\$CONFIGSYNC_FILE\""
rollout /staging/api/ --at-least 1
configsync set staging/api/pool 777 >/dev/null && git commit -qam 'Still too many' && sync_up
says 1 rejected rollout /staging/api/
says 1 'was rejected by picky-1' configsync promote HEAD --to production
git remote set-head origin main && git switch -qc squashed HEAD~
configsync set staging/api/pool 777 >/dev/null && git commit -qam 'Before the squash'
says 1 'was rejected by picky-1' configsync promote HEAD --to production
git switch -q main
stop picky
says 1 'was rejected by picky-1' configsync set production/api/pool --from staging/api/pool
same "$(configsync promote HEAD --to production -o json 2>/dev/null | jq -c '[.pushed, .live]' || true)" '[false,false]'
git revert --no-edit HEAD >/dev/null && sync_up

behind=$(git rev-parse --short=9 HEAD)
for pool in 6 7; do configsync set staging/api/pool $pool >/dev/null && git commit -qam "Pool $pool"; done
says 1 "promote $behind..$(git rev-parse --short=9 HEAD) --from staging --to production" configsync promote HEAD --to production
git push -q
says 2 'has never been seen' configsync promote "$behind.." --to production --push
sync_up
says 0 '5 → 7' configsync promote "$behind.." --to production --push --dry-run
sed -i 's/^pool:.*/pool: 8/' staging/api.yaml && echo 'broken: [' >staging/broken.yaml && git add -A && git commit -qm Broken
git rm -q staging/broken.yaml && git commit -qm Repair && sync_up
says 0 '5 → 8' configsync promote "$behind.." --to production --push --dry-run

says 0 'add --new' configsync set production/api/pull Always --shared
says 0 'also the default (base/api.yaml:3)' configsync set production/api/pull Always --shared --new
git checkout -q .

background web "$program" render --prefix /production/api/ --instance web-17 --out "$work/api.json"
rollout /production/api/ --at-least 1
says 0 'referenced by: /production/api/url' configsync build --explain production/api.yaml:1
says 0 '/production/api/  web-17' configsync build --explain production/api/host
says 0 'production  (not set)' configsync build --explain staging/api/token

git switch -qc copy
configsync set production/api/host other production/api/timeuot 3 --new >/dev/null && git commit -qam Copy
says 1 'production → other  [same as staging]' configsync plan
says 1 '= 3  [in no other layer or environment]' configsync plan
says 1 'no schema covers 3 changed keys' configsync plan --base main
same "$(configsync plan --base main 2>&1 | grep -c note: || true)" 0
git switch -qc rename main
git rm -q production/web.yaml && git mv base/api.yaml base/orders.yaml
for name in staging production; do git mv $name/api.yaml $name/orders.yaml; done
sed -i /token/d staging/orders.yaml && git commit -qam 'Rename [allow-prune]'
same "$(configsync plan 2>/dev/null | head -n 1 || true)" 'empties /production/api/, which web-17 reads'
says 1 'This empties' configsync plan -o markdown
if grep -r canary-secret "$work/commands.log"; then false; fi
