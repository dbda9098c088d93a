#!/usr/bin/env bash
# tier: slow
# needs: gitea
# With a real Gitea: the required check for forks, a base branch that moves, a fast-forward, and a merge queue's branch.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Forges/provider.sh
source "$project/Tests/CLITests/Forges/provider.sh"

gitea_api bob POST "$repository/forks" '{}' >/dev/null
branch forked production/extra.yaml 'size: 1'
eventually git push -q "$(gitea_remote bob bob/config)" forked
forked=$(gitea_pull_request bob ada/config bob:forked)
branch doubled production/api.yaml 'replicas: 6'
branch halved production/api.yaml 'replicas: 2'
branch queued staging/extra.yaml 'size: ['
git push -q origin doubled halved queued:refs/heads/gh-readonly-queue/main/pr-9-abc 2>/dev/null
gitea_pull_request bob ada/config doubled >/dev/null
halved=$(gitea_pull_request bob ada/config halved)

# By default, nothing from a fork is fetched.
serve_plain
reconcile --interval 1s --rev main
eventually has_status doubled 'success: valid'
eventually has_status halved 'success: valid'
eventually has_status queued 'failure: '
has_status queued '(config/staging/extra.yaml:'
prints_nothing status_of forked
says 128 '' git -C "$work"/mirrors/pull-requests/*/*/repository.git cat-file -t "$(git rev-parse forked)"
require_status
says 1 'required status checks' gitea_merge bob ada/config "$forked" merge

# A fast-forward leaves the reconciler's own status, and the other pull requests are validated again.
gitea_api ada PATCH "$repository" '{"has_pull_requests": true, "allow_fast_forward_only_merge": true}' >/dev/null
gitea_merge bob ada/config "$halved" fast-forward-only
eventually has_status doubled 'failure: conflicts'
eventually has_status halved 'success: applied'

ends run 0 TERM
reconcile --interval 1s --rev main --status-pull-requests all
eventually has_status forked 'success: valid'
gitea_merge bob ada/config "$forked" squash
eventually has /production/extra/size 1
