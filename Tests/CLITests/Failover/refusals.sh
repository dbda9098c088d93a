#!/usr/bin/env bash
# tier: integration
# needs: none
# A rate limit delays commits without refusing them, a learner is skipped, and bad credentials end a watch.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

voter=$CONFIGSYNC_ENDPOINTS
learner=http://127.0.0.1:${ports[2]}
learner_peer=http://127.0.0.1:${ports[3]}
members=(--name voter --initial-cluster "voter=http://127.0.0.1:${ports[1]}")
serve_plain "${members[@]}" --max-user-request-bytes 2000
for size in 1 2 3; do
  seq 40 | sed "s/.*/key&: $size/" >app.yaml
  commit
  [ $size != 1 ] || configsync apply --repo .
done
configsync apply --repo .
says 0 voter configsync member list
configsync put /large "$(seq 1000)"
configsync endpoint status
configsync wait "$(git rev-parse HEAD)"
has /app/key40 3
stop server
serve_plain "${members[@]}"

configsync auth user add root --new-password secret
configsync auth user give-role root root
configsync auth enable
echo expired >"$work/token"
says 1 'invalid auth token' timeout 120 "$program" watch /app/key1 --token-file "$work/token"
says 1 'authentication failed' timeout 120 "$program" watch /app/key1 --user root:wrong

export CONFIGSYNC_USER=root:secret
configsync member add learner --learner --peer-urls "$learner_peer"
background learner "$program" server --name learner --data-dir "$work/learner" --initial-cluster-state existing \
  --initial-cluster "${members[3]},learner=$learner_peer" --listen-client-urls "$learner" --listen-peer-urls "$learner_peer"
eventually configsync endpoint status --endpoints "$learner"
export CONFIGSYNC_ENDPOINTS=$learner,$voter
configsync put /note 1
has /note 1
says 0 Ada configsync history /app/key1
eventually configsync endpoint hashkv
says 2 'not supported for learner' configsync put /note 2 --endpoints "$learner"
