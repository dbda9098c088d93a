#!/usr/bin/env bash
# tier: slow
# needs: gitea
# With a real Gitea: webhooks, statuses, a required check that admits only valid pull requests, and comments.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Forges/provider.sh
source "$project/Tests/CLITests/Forges/provider.sh"

echo a-long-secret >"$work/hook-secret"
gitea_api ada POST "$repository/hooks" "$(jq -n --arg url "http://127.0.0.1:${ports[2]}/hooks/default" \
  '{type: "gitea", active: true, events: ["push", "pull_request"],
    config: {url: $url, content_type: "json", secret: "a-long-secret"}}')" >/dev/null
serve_plain
# With this interval, only webhooks cause anything after the start.
reconcile --interval 24h --listen-webhooks "127.0.0.1:${ports[2]}" --webhook-forge gitea \
  --webhook-secret-file "$work/hook-secret"
eventually has_status main 'success: '
require_status

branch valid production/api.yaml 'replicas: 4'
branch invalid staging/api.yaml 'replicsa: 2'
git push -q origin valid invalid 2>/dev/null
valid=$(gitea_pull_request bob ada/config valid)
invalid=$(gitea_pull_request bob ada/config invalid)
eventually has_status invalid "failure: unknown key 'replicsa' (config/staging/api.yaml:"
says 1 'required status checks' gitea_merge bob ada/config "$invalid" merge
eventually has_status valid 'success: valid if merged'
has /production/api/replicas 3
gitea_merge bob ada/config "$valid" merge
eventually has /production/api/replicas 4
git fetch -q origin
eventually has_status origin/main 'success: applied'

# On the protected branch, a rollback takes a pull request.
bad=$(revision_of /production/api/replicas)
says 2 'replace --push with --pull-request' configsync rollback "$bad" --push
CONFIGSYNC_FORGE_TOKEN=$(gitea_token bob write:repository) says 0 "not live yet: merge $gitea/ada/config/pulls/3" \
  configsync rollback "$bad" --pull-request gitea --git-cacert "$gitea_ca"
git fetch -q origin refs/pull/3/head
eventually has_status FETCH_HEAD 'success: valid if merged'
gitea_merge bob ada/config 3 merge
eventually has /production/api/replicas 3

# Gitea lets a token with write access edit anyone's comment. The first token can't read /user.
echo First >"$work/plan.md"
says 0 added in_actions "$invalid" "$(cat "$work/token")" configsync comment "$work/plan.md"
gitea_api bob POST "$repository/issues/$invalid/comments" '{"body": "<!-- configsync: plan -->\nA copy"}' >/dev/null
for token in "$(cat "$work/token")" "$(gitea_token bot write:issue read:user)"; do
  text=Plan-$SRANDOM
  echo "$text" >"$work/plan.md"
  says 0 updated in_actions "$invalid" "$token" configsync comment "$work/plan.md"
  same "$(comments_on "$invalid")" "bot: $text, bob: A copy"
done
