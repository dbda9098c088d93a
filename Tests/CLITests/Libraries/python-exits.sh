#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: a sign-off has 5 s
# The Python library's sign-offs for worker processes, against a scripted relay.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
unset "${!CONFIGSYNC_@}"
PYTHONPATH=$here/../../../Clients/python/src PYTHONDONTWRITEBYTECODE=1 exec python3 "$here/python_exits.py"
