#!/usr/bin/env bash
# tier: slow
# needs: gitea
# A real Gitea shows a rollout as pending, and as a success only once the commit is live.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"
# shellcheck source=Tests/CLITests/gitea.sh
. "$project/Tests/CLITests/gitea.sh"

# Prints all statuses of a commit, oldest first.
statuses() {
  gitea_api ada GET "repos/ada/config/statuses/$1?limit=50" | jq -r 'sort_by(.id)[] | "\(.status): \(.description)"'
}
# The pause keeps `eventually` from flooding Gitea.
# shellcheck disable=SC2053 # The argument is a pattern.
shows() { [[ $(statuses "$1" | tail -n 1) = $2 ]] || { statuses "$1" >&2 && sleep 0.3 && false; }; } # COMMIT PATTERN
push() { propose "$@" && git push -q origin main 2>/dev/null; }

serve_gitea '[actions]' 'ENABLED = false'
gitea_repository config
(umask 077 && gitea_token bot >"$work/token")
start_store
steps '{percent: 1, bake: 1s, approval: true}' '{percent: 100, bake: 1s}'
push v1
background daemon "$program" run --repo "$gitea/ada/config.git" --git-password-file "$work/token" --interval 1s \
  --git-cacert "$gitea_ca" --mirror-dir "$work/mirrors" --status-forge gitea --status-token-file "$work/token" \
  --status-cacert "$gitea_ca"
goes_live
start_instances api 3 --record-ttl 20s

# The two commits change different keys, so the second is queued and doesn't replace the first.
echo 'size: 2' >>production/api.yaml
commit_as 'Set the size'
git push -q origin main 2>/dev/null
good=$head
eventually shows "$good" 'pending: awaiting approval at step 1 of 2: 1 of 3 instances'
push reject
bad=$head
eventually shows "$bad" 'pending: queued*'
says 0 approved configsync rollout approve "$good"
eventually shows "$good" 'success: applied as revision*'
same "$(statuses "$good" | cut -d : -f 1 | uniq | xargs)" 'pending success'
says 0 'pending: step 2 of 2: 3 of 3 instances' statuses "$good"

eventually shows "$bad" 'failure: rollout failed at step 1 of 2: canary api-1* rejected the candidate*'
push v2 production/web
eventually shows "$head" 'failure: *'
same "$(statuses "$bad" | cut -d : -f 1 | uniq | xargs)" 'pending failure'

# A retry makes the failed commit pending again, until it fails again. The canary's check waits until Gitea shows that.
touch "$work/paused"
sed -i "1i while [ -e '$work/paused' ]; do sleep 0.2; done" "$work/check"
says 0 'lifted the hold' configsync rollout retry "$bad" -m 'false alarm'
eventually shows "$bad" 'pending: *'
rm "$work/paused"
fails_twice() { same "$(statuses "$bad" | cut -d : -f 1 | uniq | xargs)" 'pending failure pending failure' || { sleep 0.3 && false; }; }
eventually fails_twice
