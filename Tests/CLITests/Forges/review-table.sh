# shellcheck shell=bash
# shellcheck disable=SC2154  # The variables come from the provider's scenario.
# The situations of a review, for every Git provider. Source it once these exist:
#
#   start_reconciler, open_request USER BRANCH BASE, review NUMBER USER approve|changes|comment, dismiss NUMBER USER,
#   update_branch NUMBER, retarget NUMBER BASE, merge_request NUMBER USER METHOD, status_of REVISION, requested NUMBER,
#   rebase_branch NUMBER, request_again NUMBER USER, discuss NUMBER COUNT, delete_branch NUMBER BRANCH, set_access USER read|write,
#   set_outage 0|1, $provider, $propose (flags), $mark (# or !), and $asked (who is asked for the team)
#
# The team acme/platform has ada. The users bob and cy own only /db/, bob also /solo/, and cy is on call.
value=100
has_status() { says 0 "$2" status_of "$1" || { sleep 0.3 && false; }; } # REVISION TEXT
waiting='pending: waiting for a review by @acme/platform: 1 key'
retargeted='@ada approved before the target branch changed'
catch_up() { git switch -q main && git pull -q --ff-only origin main; }
push() { git push -q -f origin "$@" 2>/dev/null; }
edit() { value=$((value + 1)) && echo "pool: $value" >"$1.yaml" && GIT_AUTHOR_EMAIL=${2:-bob}@example.com GIT_COMMITTER_EMAIL=${2:-bob}@example.com commit; } # FILE [AUTHOR]
trail() { configsync blame "$1" -o json | jq -r '.[0].change | "\(.pullRequest) \(.approvers) \(.mergerAccount)"'; }   # KEY

# Opens bob's pull request with a new value of an owned key, and sets $branch and $number.
start_request() { # [FILE]
  branch=topic-$value
  git switch -qc "$branch" && edit "${1:-api}" && push "$branch"
  number=$(open_request bob "$branch" main)
}
approved_request() {
  catch_up && start_request
  review "$number" ada approve
  eventually has_status "$branch" 'success: valid if merged'
}
move_main() { catch_up && edit free && push main && eventually has /free/pool "$value"; }
# Opens a pull request into another branch, whose new value of an owned key is not in its diff.
request_into_hidden() { # BRANCH
  catch_up && git switch -qc "$1-base" && edit api && push "$1-base"
  git switch -qc "$1" && edit free && push "$1"
  branch=$1 number=$(open_request bob "$1" "$1-base")
}

is_not_accepted() { # [REASON]
  eventually has_status "$branch" "$waiting${1:+; $1}"
  is_refused
}
# Merges a pull request despite its status. Its value must wait, and a revert releases the branch.
is_refused() { # [KEY]
  local live key=${1:-/api/pool}
  live=$(configsync get "$key")
  merge_request "$number" bob squash
  says 1 '' configsync sync
  has "$key" "$live"
  catch_up && git revert --no-edit HEAD >/dev/null && push main
  configsync wait HEAD --timeout 120s >/dev/null
  has "$key" "$live"
}

echo 'pool: 1' | tee api.yaml db.yaml solo.yaml >free.yaml
commit && push main
serve_plain
start_reconciler
eventually has /api/pool 1

echo 'an unknown team is refused'
printf 'owners: {/api/: ["@acme/platfrom"], /db/: ["@bob", "@cy"], /solo/: ["@bob"]}\nonCall: [cy@example.com]\n' >>configsync.yaml
commit && push main
eventually has_status main "failure: can't resolve the owner @acme/platfrom: no such team, or the token lacks"
sed -i s/platfrom/platform/ configsync.yaml && commit && push main
configsync wait HEAD --timeout 120s >/dev/null

for method in merge squash rebase; do
  echo "an approval is all that a $method needs"
  catch_up && start_request
  echo 'pool: [' >api.yaml && commit && edit api && push "$branch"
  wanted=$value
  eventually has_status "$branch" "$waiting"
  review "$number" cy approve && review "$number" ada approve && review "$number" ada comment
  eventually has_status "$branch" 'success: valid if merged'
  move_main
  merge_request "$number" cy "$method"
  eventually has /api/pool "$wanted"
  same "$(trail /api/pool)" "$mark$number [\"@ada\",\"@cy\"] @cy"
  says 0 "\"/api/pool\",\"changed\"," configsync log /api/ -n 1 --patch -o csv
  says 0 "\"ada cy\",\"cy\",\"$mark$number\"" configsync log /api/ -n 1 --patch -o csv
done
same "$(configsync history /api/pool -o json | jq length)" 4
same "$(grep -c 'event=refused' "$work/run.log")" 1
same "$(trail /free/pool)" 'null [] null'

echo 'updating the branch keeps the approval'
approved_request
wanted=$value
move_main && update_branch "$number" && git fetch -q origin
eventually has_status "origin/$branch" 'success: valid if merged'
merge_request "$number" bob merge
eventually has /api/pool "$wanted"

echo 'another value needs a new review'
approved_request
edit api && push "$branch"
is_not_accepted '@ada approved before the last edit'

echo 'a dismissal ends an approval'
approved_request
dismiss "$number" ada
is_not_accepted

echo 'so does a request for changes'
approved_request
review "$number" ada changes
is_not_accepted

echo "neither a faked author nor another person's approval counts"
catch_up && start_request
edit api ada && push "$branch" && review "$number" cy approve
is_not_accepted '@cy approved, but is not an owner'

echo 'an approval against another branch does not count'
request_into_hidden harmless
review "$number" ada approve && retarget "$number" main
is_not_accepted "$retargeted"

echo 'a long discussion does not hide the new target'
request_into_hidden discussed
review "$number" ada approve && discuss "$number" 100 && retarget "$number" main
is_not_accepted "$retargeted"

echo 'nor does an approval count after the provider has changed the target'
catch_up && git switch -qc lower && edit lower && edit api && push lower
git switch -qc upper && edit free && push upper
lower=$(open_request bob lower main) branch=upper number=$(open_request bob upper lower)
review "$number" ada approve
git switch -q lower && git checkout -q main -- api.yaml && commit && push lower
merge_request "$lower" bob squash && delete_branch "$lower" lower
is_not_accepted "$retargeted"

echo 'a commit from the future hides no value behind it'
catch_up && start_request
echo 'pool: 2' >api.yaml && GIT_COMMITTER_DATE="$(($(date +%s) + 86400)) +0000" commit && push "$branch"
review "$number" ada approve
git reset -q --hard HEAD~ && push "$branch"
is_not_accepted

echo "an on-call engineer's pull request needs no review, even as a squash of an updated branch"
approved_request
merge_request "$number" bob squash
eventually has /api/pool "$value"
catch_up && git switch -qc undo && GIT_AUTHOR_EMAIL=cy@example.com git revert --no-edit HEAD >/dev/null && push undo
number=$(open_request bob undo main)
move_main && update_branch "$number" && git fetch -q origin
eventually has_status origin/undo 'success: valid if merged'
merge_request "$number" bob squash
eventually has /api/pool "$wanted"

echo 'no command pushes an owned key, and a pull request asks for the review'
catch_up
says 1 'needs a review by @acme/platform: 1 key' configsync set api/pool 7 --push
says 0 'needs a review by @acme/platform' configsync set api/pool 7 --pull-request "$provider" "${propose[@]}"
number=$((number + 1))
same "$(requested "$number")" "$asked"
review "$number" ada approve && merge_request "$number" bob squash
eventually has /api/pool 7

echo 'during an outage, a rollback goes live, and other commits wait'
approved_request
bad=$(revision_of /api/pool) before=$wanted
git switch -q "$branch" && git reset -q --hard main && echo 'size: 1' >>api.yaml && commit && push "$branch"
review "$number" ada approve
set_outage 1
merge_request "$number" bob merge
eventually says 1 'waits until the Git provider confirms its review' configsync status
catch_up
says 1 "have someone in 'onCall' roll it back" configsync rollback "$bad" --push
GIT_AUTHOR_EMAIL=cy@example.com configsync rollback "$bad" --push --wait --timeout 120s >/dev/null 2>&1
has /api/pool "$before"
says 1 '' configsync get /api/size
set_outage 0
eventually has /api/size 1
has /api/pool "$before"

echo 'a direct push is refused after a minute, and an approved trailer releases it'
catch_up && edit api ada && push main
eventually says 1 'has no approval yet' configsync status
eventually has_status main 'failure: no approval by @acme/platform'
git switch -qc release && echo 'note: 1' >>free.yaml
git commit -qam Release --trailer "Configsync-Approve: $(git rev-parse main)" && push release
says 1 "→ $value" configsync plan --rev release --base main
number=$(open_request bob release main)
eventually has_status release 'pending: waiting for a review by @acme/platform: 2 keys'
review "$number" ada approve
eventually has_status release 'success: valid if merged'
says 1 '' grep squashed <<<"$(status_of release)"
merge_request "$number" bob squash
eventually has /api/pool "$value"
same "$(trail /api/pool)" "$mark$number [\"@ada\"] @bob"

echo 'a rebase of the branch keeps the approval'
approved_request
wanted=$value
move_main && rebase_branch "$number" && git fetch -q origin
git merge-base --is-ancestor main "origin/$branch"
eventually has_status "origin/$branch" 'success: valid if merged'
merge_request "$number" bob merge
eventually has /api/pool "$wanted"

echo 'a rebase merge ends at its own commits, even if an update has the author and time of the one before'
approved_request
wanted=$value
GIT_AUTHOR_DATE='1700000000 +0000' move_main
git switch -q "$branch" && GIT_AUTHOR_DATE='1700000000 +0000' GIT_AUTHOR_EMAIL=bob@example.com git merge -q --no-edit main && push "$branch"
eventually has_status "$branch" 'success: valid if merged'
merge_request "$number" bob rebase
eventually has /api/pool "$wanted"

echo 'a renewed request ends the approval, except at GitHub'
approved_request
request_again "$number" ada && review "$number" ada comment
if [ "$provider" != github ]; then
  eventually has_status "$branch" "$waiting"
  review "$number" ada approve
  eventually has_status "$branch" 'success: valid if merged'
  request_again "$number" ada
  is_not_accepted
else
  merge_request "$number" bob squash
  eventually has /api/pool "$value"
fi

echo 'a status never names the opener as the reviewer'
catch_up && start_request solo
eventually has_status "$branch" 'pending: waiting for a review, but only the opener owns 1 key'
catch_up && start_request db
eventually has_status "$branch" 'pending: waiting for a review by @cy: 1 key'
review "$number" cy approve && merge_request "$number" bob squash
eventually has /db/pool "$value"

echo 'a named user needs write access'
set_access cy read
catch_up && start_request db
eventually has_status "$branch" 'pending: waiting for a review by @cy: 1 key'
review "$number" cy approve
eventually has_status "$branch" '1 key; @cy approved, but has no write access'
is_refused /db/pool
set_access cy write

echo 'the merges of an outage are decided together, so that an overwritten value never goes live'
count=$(configsync history /api/pool -o json | jq length)
catch_up && start_request && review "$number" ada approve
set_outage 1
merge_request "$number" bob squash
catch_up && start_request && review "$number" ada approve && merge_request "$number" bob squash
eventually says 1 'waits until the Git provider confirms its review' configsync status
says 1 '' configsync sync
set_outage 0
eventually has /api/pool "$value"
same "$(configsync history /api/pool -o json | jq length)" $((count + 1))

echo 'a rebuild waits for a decision about the reviews that it cannot confirm'
catch_up && edit api && push main
stop run
configsync source remove default --reason Rebuild --yes >/dev/null
start_reconciler
eventually says 1 "resume --source default --without-review $(git rev-parse main)" configsync status
says 1 '' configsync get /api/pool
says 0 'are not checked' configsync resume --source default --without-review main --reason Checked
eventually has /api/pool "$value"
says 0 'resume --without-review' configsync log
