#!/usr/bin/env bash
# tier: slow
# needs: gitea python:kubernetes
# With a real Gitea: the steps of the workflow of `init` in a shallow clone, and the errors of `comment`.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# shellcheck source=Tests/CLITests/Forges/provider.sh
source "$project/Tests/CLITests/Forges/provider.sh"
token=$(cat "$work/token")

# The pull request has two commits, and main has moved on.
branch topic production/api.yaml 'replicas: 5'
echo '# A remark.' >>config/staging/api.yaml
commit
branch theirs production/theirs.yaml 'size: 2'
git push -q origin topic theirs:main 2>/dev/null
number=$(gitea_pull_request bob ada/config topic)
git init -q ../runner
cd ../runner
git remote add origin "$gitea/ada/config.git"
eventually git fetch -q --depth 1 "$(gitea_remote bob ada/config)" "refs/pull/$number/head"
git checkout -q FETCH_HEAD
mkdir "$work/bin"
ln -s "$program" "$work/bin/configsync"
PATH=$work/bin:$PATH RUNNER_TEMP=$work/tmp GITHUB_PATH=$work/path GIT_TERMINAL_PROMPT=0 says 0 'added the comment' \
  in_actions "$number" "$token" "$(python_of kubernetes)" "$project/Tests/CLITests/Install/pipeline.py" gitea
plan=$(gitea_api ada GET "$repository/issues/$number/comments" | jq -r '.[0].body')
[[ $plan = */production/api/replicas* && $plan != *theirs* ]]

post() { in_actions "$number" "$1" configsync comment "$work/plan.md"; } # TOKEN
seq 100000 >"$work/plan.md"
says 0 updated post "$token"
says 0 'bot: **Truncated' comments_on "$number"
says 2 'invalid, expired or revoked' post canary-wrong-token
says 2 'lacks permission' post "$(gitea_token bot read:issue)"

# The old name redirects.
gitea_api ada PATCH "$repository" '{"name": "renamed"}' >/dev/null
echo Renamed >"$work/plan.md"
says 0 updated post "$token"
repository=repos/ada/renamed
same "$(comments_on "$number")" 'bot: Renamed'

gitea_api ada DELETE "$repository/collaborators/bot"
says 2 'a private repository' post "$token"
says 1 '' grep -e canary-wrong-token -e "$token" "$work/commands.log"
