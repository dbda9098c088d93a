# shellcheck shell=bash
# Prepares a scenario in which `status`, `check`, the console and a member's metrics must report the same problems.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${BASH_SOURCE[0]%/*}/../Console/console.sh"
member_metrics=http://127.0.0.1:${ports[2]}/metrics
# shellcheck disable=SC2120  # The flags are optional.
serve_monitored() { serve_plain --listen-console "$CONSOLE" --listen-metrics-urls "${member_metrics%/*}" "$@"; }

causes() { jq -r "[$1.issues[].cause] | unique | join(\" \")"; }
exported() { curl -fs "$1" | sed -n 's/^configsync_health_problems{.*cause="\(.*\)"} [1-9].*/\1/p' | sort | paste -sd' '; } # URL
console_causes() { ask status | causes .report; }
command_causes() { # CODE COMMAND PATH
  local found=0 report
  report=$(configsync "$2" -o json) || found=$?
  same "$found" "$1" && causes "$3" <<<"$report"
}

# Checks that all four report exactly these causes, given in alphabetical order, and that the exit codes agree.
# shellcheck disable=SC2120  # No cause means healthy.
all_report() { # CAUSE...
  local code=$(($# > 0))
  prints_exactly "$*" exported "$member_metrics" && prints_exactly "$*" console_causes &&
    prints_exactly "$*" command_causes $code status .health && prints_exactly "$*" command_causes $code check '' &&
    says $code '' configsync status && says $code '' configsync check
}
