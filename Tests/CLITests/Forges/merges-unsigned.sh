#!/usr/bin/env bash
# tier: slow
# needs: gitea
# The merge buttons of a Gitea that has no signing key.
GITEA_SIGNS=never exec bash "${0%/*}/merges.sh" "$@"
