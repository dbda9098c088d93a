#!/usr/bin/env bash
# tier: integration
# needs: none
# Commands see both clusters of a group of contexts, and each cluster lists only its own commits.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
unset CONFIGSYNC_ENDPOINTS
declare -A first=([staging]=0 [production]=2)
mkdir base staging production
echo 'layers: {staging: [base], production: [base]}' >>configsync.yaml
echo 'shared: 1' >base/api.yaml
echo 'own: 1' | tee staging/api.yaml >production/api.yaml && commit
git init -q --bare -b main "$work/origin.git"
git remote add origin "$work/origin.git" && git push -qu origin main
for name in staging production; do
  url=http://127.0.0.1:${ports[first[$name]]}
  background $name "$program" server --data-dir "$work/$name" --listen-client-urls "$url" \
    --listen-peer-urls "http://127.0.0.1:${ports[first[$name] + 1]}"
  configsync context add $name --endpoints "$url" --group acme >/dev/null
  background $name-run "$program" run --repo "$work/origin.git" --endpoints "$url" --interval 1s --source $name --only /$name/
  eventually has /$name/api/own 1 --context $name
done
configsync context use production >/dev/null

# An edit waits for the cluster that publishes its key, whichever is current.
says 0 'staging in context staging' configsync set staging/api/own 2 --push --wait
has /staging/api/own 2 --context staging
says 0 'is live in source staging in context staging' configsync wait HEAD
says 0 'not waited for: /staging/api/own' configsync wait HEAD --context production
says 1 '/staging/api/own: 1 → 2' configsync diff --live /production/ /staging/
says 1 '' grep staging/api/own <(configsync log)
says 1 '' grep '^applied.*staging/api/own' <(configsync status)
says 0 'staging/api/own' configsync log --all
same "$(configsync log -o json | jq length)" 2

# Staging's rejection holds no edit of production, and outlasts it.
echo 'own: 666' >staging/api.yaml && commit
configsync reject "$(git rev-parse HEAD)" --context staging --reason Wrong >/dev/null
git push -q
rejected=$(git rev-parse HEAD)
says 0 'applied as revision' configsync set production/api/own 2 --push --wait
git pull -q
says 1 refused configsync sync --source staging --context staging
says 0 'applied as revision' configsync rollback "$rejected" --push --wait --source staging --context staging

# Without staging's cluster, only its own keys are unconfirmed.
stop staging
says 0 'context staging is unreachable' configsync set production/api/own 2 --push --wait
says 2 'no reachable source publishes /staging/api/shared' configsync set production/api/shared 2 --shared --push --wait
says 2 'no reachable source publishes /staging/api/shared' configsync rollback HEAD --push --wait
has /production/api/shared 1
