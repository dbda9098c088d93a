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

echo "one pull request's error holds only that one"
catch_up && start_request && older=$number older_branch=$branch
approved_request
act error "$number" 500 && review "$number" ada comment
eventually has_status "$branch" "$waiting; reading the approvals failed"
review "$older" ada approve
eventually has_status "$older_branch" 'success: valid if merged'

echo 'a rate limit pauses all requests'
act error "$number" 429
eventually has_status "$branch" 'success: valid if merged'
same "$(act early)" 0

echo 'without the list of pushes, a rebase needs a new approval'
act activity 0
move_main && rebase_branch "$number" && git fetch -q origin
eventually has_status "origin/$branch" "$waiting; @ada approved before a rebase or an edit, and must approve again"

echo 'a rewritten target branch ends an approval'
act retarget "$older" main base_ref_force_pushed
eventually has_status "$older_branch" "$waiting; $retargeted"

echo 'each pull request of a stack gets a status, and only the lowest can have its review'
for file in free api; do
  catch_up && start_request "$file"
  git switch -qc "$branch-upper" && edit other && push HEAD
  number=$(open_request bob "$branch-upper" "$branch")
  act stack "$number" && review "$number" ada approve
  [ $file = api ] || eventually has_status HEAD 'success: valid if merged'
done
eventually has_status HEAD 'pending: merge the pull requests below this one first'
