#!/usr/bin/env bash
# tier: integration
# needs: none
# Type marks on the built-in store: an upgrade, changes of type, a large commit, drift and removal.
# shellcheck source=Tests/CLITests/Consumers/marks.sh
source "${0%/*}/marks.sh"
serve_plain --encryption-config "$work/encryption.yaml" --max-txn-ops 128 --bcrypt-cost 4
check_marks
