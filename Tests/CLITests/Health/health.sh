# shellcheck shell=bash
# Prepares a scenario in which `status`, `check`, the console and a member's metrics must report the same problems.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${BASH_SOURCE[0]%/*}/../Console/console.sh"
member_metrics=http://127.0.0.1:${ports[2]}/metrics
# shellcheck disable=SC2120  # The flags are optional.
serve_monitored() { serve_plain --listen-console "$CONSOLE" --listen-metrics-urls "${member_metrics%/*}" "$@"; }

causes() { jq -r "[$1.issues[].cause] | unique | join(\" \")"; }
exported() { curl -fs "$1" | sed -n 's/^configsync_health_problems{.*cause="\(.*\)"} [1-9].*/\1/p' | sort | paste -sd' '; } # URL

# Checks that all four report exactly these causes, given in alphabetical order, and that the exit codes agree.
# shellcheck disable=SC2120  # No cause means healthy.
all_report() { # CAUSE...
  local code=$(($# > 0))
  same "$(exported "$member_metrics")" "$*" && same "$(ask status | causes .report)" "$*" &&
    same "$(configsync status -o json | causes .health)" "$*" && same "$(configsync check -o json | causes '')" "$*" &&
    says $code '' configsync status && says $code '' configsync check
}
