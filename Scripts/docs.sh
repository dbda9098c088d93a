#!/usr/bin/env bash
# Builds the manual as a site in .build-docs/site. Installs MkDocs first, unless .build-docs has the pinned versions.
# usage: docs.sh CONFIGSYNC
set -euo pipefail
cd "$(dirname "$0")/.."

if ! cmp -s Scripts/docs-requirements.txt .build-docs/ready; then
  python3 -m venv --clear .build-docs || {
    echo "docs: can't create a Python environment. On Debian, install python3-venv." >&2
    exit 1
  }
  .build-docs/bin/pip install -q --disable-pip-version-check -r Scripts/docs-requirements.txt
  cp Scripts/docs-requirements.txt .build-docs/ready
fi
Scripts/commands.py "$1" >.build-docs/commands.md
.build-docs/bin/mkdocs build
