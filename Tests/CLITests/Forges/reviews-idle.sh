#!/usr/bin/env bash
# tier: slow
# needs: none
# Fifty pull requests that wait for a review cost a poll no request beyond their list, and a team that is gone is a problem.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
provider=github
# shellcheck source=Tests/CLITests/Forges/stand-in.sh
source "$project/Tests/CLITests/Forges/stand-in.sh"

echo 'pool: 0' >api.yaml && commit
printf 'owners: {/api/: ["@acme/platform"]}\nonCall: [cy@example.com]\n' >>configsync.yaml && commit
for number in {1..50}; do git switch -qc "topic-$number" main && echo "pool: $number" >api.yaml && commit; done
git push -q --all origin
for number in {1..50}; do open_request bob "topic-$number" main >/dev/null; done
serve_plain
start_reconciler
for number in 1 50; do eventually says 0 'pending: waiting for a review' status_of "topic-$number"; done

# Succeeds once the last three polls have asked only for the list.
is_quiet() {
  grep '/repos/' "$work/provider.log" | tail -n 6 >"$work/last"
  [ "$(grep -c 'GET /repos/acme/config/pulls?state=open' "$work/last")" = 6 ]
}
eventually is_quiet
review 7 ada approve
eventually says 0 'success: valid if merged' status_of topic-7
says 0 'pending: ' status_of topic-8

act remove-team
eventually says 1 '@acme/platform: no such team' configsync status
