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
