# shellcheck shell=bash
# shellcheck disable=SC2154,SC2034  # The variables come from scenario.sh, and review-table.sh reads those here.
# Starts a stand-in for $provider, with the functions that review-table.sh needs. Source it after scenario.sh.
api=http://127.0.0.1:${ports[2]} remote=git://127.0.0.1:${ports[3]}/acme/config.git
git init -q --bare -b main "$work/acme/config.git"
background git "$(git --exec-path)/git-daemon" --reuseaddr --export-all --enable=receive-pack --base-path="$work" \
  --listen=127.0.0.1 --port="${ports[3]}"
background provider python3 -B "$project/Tests/TestSupport/Remotes/reviews.py" "${ports[2]}" "$provider" "$work/acme/config.git"
git remote add origin "$remote"
(umask 077 && echo token >"$work/token")
export CONFIGSYNC_FORGE_TOKEN=token
propose=(--forge-api "$api")

act() { curl -fsS -X POST "$api/act/$(IFS=/ && echo "$*")" | jq -j .; } # VERB ARGUMENT...
eventually act requests
eventually git ls-remote origin

start_reconciler() {
  background run "$program" run --repo "$remote" --interval 1s --mirror-dir "$work/mirrors" --lease-ttl 0s \
    --status-forge "$provider" --status-token-file "$work/token" --status-api "$api" --status-repository acme/config
}
open_request() { act open "$@"; }
review() {
  local -A states=([approve]=APPROVED [changes]=CHANGES_REQUESTED [comment]=COMMENTED)
  act review "$1" "$2" "${states[$3]}"
}
dismiss() { act dismiss "$@"; }
update_branch() { act update "$@"; }
rebase_branch() { act rebase "$@"; }
request_again() { act request_again "$@"; }
discuss() { act discuss "$@"; }
delete_branch() { act delete_branch "$1"; }
set_access() { act access "$@"; }
retarget() { act retarget "$@"; }
merge_request() { act merge "$@"; }
status_of() { act status "$(git rev-parse "$1")"; }
requested() { act requested "$1"; }
set_outage() { act down "$1"; }
