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

echo 'a new pipeline waits for the review, too'
catch_up && start_request
eventually has_status "$branch" "$waiting"
act rerun "$number" 900
eventually prints_exactly 900 act pipeline "$(git rev-parse "$branch")"
has_status "$branch" "$waiting"

echo "the opener's own approval is explained"
review "$number" bob approve
eventually has_status "$branch" "$waiting; the opener's approval doesn't count"

echo "a live commit's status joins the pipeline of a merge request from the followed branch"
catch_up && push main:refs/heads/stable
echo 'pool: 0' >free.yaml && commit
stop run && push main
number=$(open_request bob main stable)
start_reconciler
eventually prints_exactly "$number" act pipeline "$(git rev-parse main)"
