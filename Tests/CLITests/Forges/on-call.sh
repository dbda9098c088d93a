#!/usr/bin/env bash
# tier: slow
# needs: gitea
# timed: a commit waits only 2 s for Gitea's record of its pull request
# With a real Gitea and a protected branch: the audit trail names the author of a bad change, for each kind of merge,
# and an on-call engineer who owns nothing undoes it with two commands.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Forges/provider.sh
source "$project/Tests/CLITests/Forges/provider.sh"

printf 'owners: {/: [ada@example.com, cy@example.com]}\nonCall: [bob@example.com]\n' >>configsync.yaml
commit
git push -q origin main 2>/dev/null
serve_plain
reconcile --interval 1s
eventually has_status main 'success: '
require_status
token=$(gitea_token bob write:repository)

for style in merge squash rebase; do
  git switch -q main
  git pull -q origin main
  GIT_AUTHOR_NAME=Cy GIT_AUTHOR_EMAIL=cy@example.com branch "$style" production/api.yaml 'replicas: 4'
  git push -q origin "$style" 2>/dev/null
  number=$(gitea_pull_request ada ada/config "$style")
  eventually has_status "$style" 'success: valid if merged'
  gitea_merge ada ada/config "$number" "$style"
  eventually has /production/api/replicas 4
  case $style in
    merge | rebase) expected="cy@example.com ada@example.com #$number" ;;
    # Gitea makes the person who opened the pull request the author of a squash.
    squash) expected="ada@example.com null #$number" ;;
  esac
  same "$(configsync blame /production/api/replicas -o json | jq -r '.[0].change | "\(.email) \(.mergerEmail) \(.pullRequest)"')" "$expected"

  GIT_AUTHOR_EMAIL=bob@example.com CONFIGSYNC_FORGE_TOKEN=$token says 0 'not live yet: merge' \
    configsync rollback "$(revision_of /production/api/replicas)" --pull-request gitea --git-cacert "$gitea_ca"
  git fetch -q origin "refs/pull/$((number + 1))/head"
  eventually has_status FETCH_HEAD 'success: valid if merged'
  gitea_merge bob ada/config "$((number + 1))" "$style"
  eventually has /production/api/replicas 3
done
