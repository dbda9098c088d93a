#!/usr/bin/env bash
# tier: slow
# needs: gitea
# The table of reviews, at a real Gitea.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/gitea.sh
source "$project/Tests/CLITests/gitea.sh"
provider=gitea mark='#' asked=platform repository=repos/acme/config

serve_gitea '[actions]' 'ENABLED = false'
call() { gitea_api "$@" >/dev/null; } # USER METHOD PATH [JSON]
call ada POST admin/users '{"username": "cy", "password": "cy-password", "email": "cy@example.com", "must_change_password": false}'
call ada POST orgs '{"username": "acme"}'
call ada POST orgs/acme/repos '{"name": "config", "private": true, "default_branch": "main"}'
for user in bob cy bot; do call ada PUT "$repository/collaborators/$user" '{"permission": "write"}'; done
team=$(gitea_api ada POST orgs/acme/teams '{"name": "Platform", "includes_all_repositories": true, "permission": "write",
  "units": ["repo.code", "repo.pulls"]}' | jq -e .id)
for user in ada bot; do call ada PUT "teams/$team/members/$user"; done
git remote add origin "$(gitea_remote ada acme/config)"
(umask 077 && gitea_token bot write:repository read:issue read:organization read:user >"$work/token")
(umask 077 && cp "$work/token" "$work/api-token")
export CONFIGSYNC_FORGE_TOKEN
CONFIGSYNC_FORGE_TOKEN=$(gitea_token bob write:repository)
propose=(--git-cacert "$gitea_ca")

start_reconciler() {
  background run "$program" run --repo "$gitea/acme/config.git" --git-password-file "$work/token" --interval 1s \
    --git-cacert "$gitea_ca" --mirror-dir "$work/mirrors" --lease-ttl 0s --status-forge gitea \
    --status-token-file "$work/api-token" --status-cacert "$gitea_ca"
}
try_to_open() { gitea_api "$1" POST "$repository/pulls" "{\"head\": \"$2\", \"base\": \"$3\", \"title\": \"$2\"}" >"$work/opened"; }
open_request() { eventually try_to_open "$@" && jq -er .number "$work/opened"; }
# Gitea registers a push in the background.
is_current() {
  local head
  head=$(gitea_api ada GET "$repository/pulls/$1" | jq -r .head.sha)
  says 0 "$head" git ls-remote origin "refs/pull/$1/head"
}
review() {
  local -A events=([approve]=APPROVED [changes]=REQUEST_CHANGES [comment]=COMMENT)
  eventually is_current "$1"
  call "$2" POST "$repository/pulls/$1/reviews" "{\"event\": \"${events[$3]}\", \"body\": \"Read\"}"
}
dismiss() {
  local id
  id=$(gitea_api ada GET "$repository/pulls/$1/reviews" | jq -e --arg user "$2" 'map(select(.user.login == $user))[-1].id')
  call ada POST "$repository/pulls/$1/reviews/$id/dismissals" '{"message": "No"}'
}
update_branch() { call bob POST "$repository/pulls/$1/update"; }
rebase_branch() { call bob POST "$repository/pulls/$1/update?style=rebase"; }
request_again() { call bob POST "$repository/pulls/$1/requested_reviewers" "{\"reviewers\": [\"$2\"]}"; }
line_comments() { jq -cn --arg event "$1" --argjson count "$2" '{$event, body: "Read", comments: [range($count) | {path: "free.yaml", new_position: 1, body: "Why?"}]}'; }
discuss() { call cy POST "$repository/pulls/$1/reviews" "$(line_comments COMMENT "$2")"; }
delete_branch() { call bob DELETE "$repository/branches/$2"; }
# Only an administrator of the repository can read another user's permission.
set_access() {
  call ada PUT "$repository/collaborators/bot" '{"permission": "admin"}'
  call ada PUT "$repository/collaborators/$1" "{\"permission\": \"$2\"}"
}
retarget() { call bob PATCH "$repository/pulls/$1" "{\"base\": \"$2\"}"; }
merge_request() { eventually is_current "$1" && gitea_merge "$2" acme/config "$1" "$3"; }
status_of() {
  gitea_api ada GET "$repository/commits/$(git rev-parse "$1")/status" | jq -r '.statuses[]? | "\(.status): \(.description)"'
}
requested() { gitea_api ada GET "$repository/pulls/$1" | jq -r '.requested_reviewers_teams[].name | ascii_downcase'; }
# The API refuses the token, while Git still works.
set_outage() { if (($1)); then echo revoked >"$work/api-token"; else cat "$work/token" >"$work/api-token"; fi; }

# shellcheck source=Tests/CLITests/Forges/review-table.sh
source "$project/Tests/CLITests/Forges/review-table.sh"

echo 'write access through a team is enough'
set_access cy read
team=$(gitea_api ada POST orgs/acme/teams '{"name": "Writers", "includes_all_repositories": true,
  "units_map": {"repo.code": "write", "repo.pulls": "write", "repo.wiki": "none"}}' | jq -e .id)
for user in cy bot; do call ada PUT "teams/$team/members/$user"; done
same "$(gitea_api ada GET "$repository/collaborators/cy/permission" | jq -r .permission)" read
catch_up && start_request db
review "$number" cy approve
eventually has_status "$branch" 'success: valid if merged'

echo 'drafts that fill a page of the timeline hide nothing from the check of the merge'
request_into_hidden drafted
review "$number" ada approve
call bob POST "$repository/pulls/$number/reviews" "$(line_comments PENDING 100)"
retarget "$number" main
is_refused
