#!/usr/bin/env bash
# tier: integration
# needs: none
# Commands agree on sources, prefixes and points in history, and a checkout of another branch publishes nothing.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

mkdir production staging billing
printf 'delegate: [/billing/]\nfiles: [{match: billing/**, ignore: true}]\n' >>configsync.yaml
printf 'apiVersion: configsync/v1\nname: billing\nprefix: /billing/\n' >billing/configsync.yaml
for file in {production,staging,billing}/api.yaml; do echo 'pool: 1' >"$file"; done
serve && publish
background acme "$program" run --source acme --interval 200ms
background billing "$program" run --source billing --path billing --interval 200ms
eventually has /billing/api/pool 1
echo 'pool: 2' >production/api.yaml && git commit -qam Enlarge
says 0 'the store has revision' configsync wait HEAD
says 0 'the store has revision' configsync wait --source billing
says 0 'the store has revision' env -C / "$program" wait "$(git rev-parse HEAD)"

says 0 Enlarge configsync show
same "$(configsync log HEAD~..HEAD --source acme -o json | jq length)" 1
for keys in production/api production/api.yaml; do
  for command in log blame; do
    says 0 Enlarge configsync "$command" "$keys"
    says 0 Enlarge configsync "$command" --prefix "$keys"
  done
  says 1 /production/api/pool configsync diff HEAD~ --prefix "$keys"
  for command in build get; do same "$(configsync "$command" --prefix "$keys")" '/production/api/pool = 2'; done
done
says 1 '1 changed' configsync diff staging production
for command in log blame build get diff; do says 0 "Did you mean '/production'?" configsync "$command" --prefix prodution/; done
echo 'pool: [' >billing/api.yaml
says 1 billing/api.yaml configsync validate billing/api.yaml
says 1 billing/api.yaml env -C billing "$program" validate
git checkout -q .

# A commit is not live while a source that it changes lacks it.
stop billing
echo 'pool: 3' | tee billing/api.yaml >staging/api.yaml && commit
eventually has /staging/api/pool 3
says 1 'source billing has not applied' configsync get /billing/api/pool --rev HEAD
says 2 'Name two prefixes' configsync diff {staging,production}/api.yaml
apply --source billing --path billing >/dev/null

git switch -qc draft
echo 'pool: 99' >production/api.yaml && commit
says 1 'predicting the merge into main' configsync plan
says 0 'in sync' configsync sync --source acme
typed() { env -u CI script -qec "'$program' $2" /dev/null <<<"$1"; } # ANSWER ARGUMENTS
says 1 "$CONFIGSYNC_ENDPOINTS follows the branch 'main'" typed n 'apply --source acme --rev draft'
says 1 'name both with --source and --rev' apply --source acme
says 1 'add --yes' configsync source remove acme --reason test
says 2 "'prdo'" env -u CONFIGSYNC_ENDPOINTS "$program" set production/api/pool 3 --push --context prdo
says 2 "'prdo'" env -u CONFIGSYNC_ENDPOINTS "$program" rollback HEAD --context prdo
says 1 "$CONFIGSYNC_ENDPOINTS" typed n 'source remove acme --reason test'
has /production/api/pool 2

configsync suspend --source acme --reason 'moving house' >/dev/null
says 0 'moving house' configsync sync --source acme
background waiting "$program" wait
logs waiting 'moving house'
configsync resume --source acme --reason moved >/dev/null
logs waiting 'not merged into main'
ends acme 0 TERM
says 0 "switches it to 'draft'" apply --source acme --rev draft
ends waiting 0

(($(configsync --help | grep -c '^  [a-z]*  ') == 21))
says 0 move-leader configsync help --all
same "$(configsync dev --help | grep -m 1 '^[A-Z]*:$')" OPTIONS:
