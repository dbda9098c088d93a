#!/usr/bin/env bash
# tier: slow
# needs: none
# A failed or overdue backup is a problem everywhere, until a later one succeeds. The latest one restores.
# shellcheck source=Tests/CLITests/Health/health.sh
source "${0%/*}/health.sh"
# The console shows its last poll of the members, which may precede the election.
start_member() {
  serve_monitored "$@"
  eventually answers status 'any(.report.issues[]; .cause == "no_leader")' false
}
start_member
last_success() { curl -fs "$member_metrics" | sed -n 's/^configsync_backup_last_success_seconds //p'; }

# A manual snapshot says nothing about the schedule.
configsync snapshot save "$work/manual" >/dev/null
same "$(last_success)" 0

configsync snapshot save "$work/first" --backup-max-age 1h >/dev/null
says 0 "$work/first" configsync status
good=$(last_success)
((good > 0))
says 2 '' configsync snapshot save "$work/missing/second" --backup-max-age 1h
all_report backup_failed
same "$(last_success)" "$good"
says 0 '' configsync check --members-only

configsync snapshot save "$work/second" --backup-max-age 1s >/dev/null
eventually all_report backup_overdue
configsync snapshot save "$work/third" --backup-max-age 1h >/dev/null
all_report
answers status .report.backup.lastSuccess.detail "$work/third"

# The settings of a cluster that has run say `existing`.
stop server
rm -r "$work/data"
configsync snapshot restore "$work/third" --data-dir "$work/data" --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}" &>/dev/null
start_member --initial-cluster-state existing --initial-cluster-token restored
all_report backup_overdue
