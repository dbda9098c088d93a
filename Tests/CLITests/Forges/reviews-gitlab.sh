#!/usr/bin/env bash
# tier: slow
# needs: none
# The table of reviews, at a stand-in for GitLab.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
provider=gitlab mark='!' asked=ada
# shellcheck source=Tests/CLITests/Forges/stand-in.sh
source "$project/Tests/CLITests/Forges/stand-in.sh"
# shellcheck source=Tests/CLITests/Forges/review-table.sh
source "$project/Tests/CLITests/Forges/review-table.sh"

echo "a live commit's status joins the pipeline of a merge request from the followed branch"
catch_up && push main:refs/heads/stable
echo 'pool: 0' >free.yaml && commit
stop run && push main
number=$(open_request bob main stable)
start_reconciler
eventually prints_exactly "$number" act pipeline "$(git rev-parse main)"
