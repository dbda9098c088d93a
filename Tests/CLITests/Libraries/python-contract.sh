#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: a start has 6 s for three addresses, and a sign-off has 5 s
# The Python library's headers, retries, addresses and status, against a scripted relay.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
unset "${!CONFIGSYNC_@}"
PYTHONPATH=$here/../../../Clients/python/src PYTHONDONTWRITEBYTECODE=1 exec python3 "$here/python_contract.py"
