#!/usr/bin/env bash
# tier: slow
# needs: etcd
# Type marks on a real etcd: an upgrade, changes of type, a large commit, drift and removal.
# shellcheck source=Tests/CLITests/Consumers/marks.sh
source "${0%/*}/marks.sh"
serve_etcd --max-txn-ops 128 --bcrypt-cost 4
check_marks
