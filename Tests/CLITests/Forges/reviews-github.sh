#!/usr/bin/env bash
# tier: slow
# needs: none
# The table of reviews, at a stand-in for GitHub.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
provider=github mark='#' asked=platform
# shellcheck source=Tests/CLITests/Forges/stand-in.sh
source "$project/Tests/CLITests/Forges/stand-in.sh"
# shellcheck source=Tests/CLITests/Forges/review-table.sh
source "$project/Tests/CLITests/Forges/review-table.sh"

echo 'a head that two pull requests share gets the worse status'
approved_request
push "$branch:refs/heads/twin" && twin=$(open_request bob twin main)
eventually has_status "$branch" "$waiting"
review "$twin" ada approve
eventually has_status "$branch" 'success: valid if merged'

echo "a merge queue's commit has the reviews of its pull request, and not those of the entries before it"
enqueue() { # NUMBER BRANCH BASE
  git switch -qc "gh-readonly-queue/main/pr-$1-$(git rev-parse "$3")" "$3" && git merge -q --no-ff --no-edit "$2" && push HEAD
}
enqueue "$number" "$branch" main && first=$(git rev-parse HEAD)
git switch -qc more main && mkdir api && echo 'size: 1' >api/more.yaml && commit && push more
number=$(open_request bob more main)
enqueue "$number" more "$first"
eventually has_status "$first" 'success: valid if merged'
eventually has_status HEAD "$waiting"
review "$number" ada approve
eventually has_status HEAD 'success: valid if merged'
