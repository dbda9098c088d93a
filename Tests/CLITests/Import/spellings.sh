#!/usr/bin/env bash
# tier: slow
# needs: helm
# Random values give the same keys however their YAML is spelled, and Helm agrees. SEEDS=500 is the long form.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

python3 -B "$project/Tests/CLITests/Import/spellings.py" "$program" "${SEEDS:-40}"
