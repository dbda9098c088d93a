#!/usr/bin/env bash
# Writes dist/SHA256SUMS, and lists the files with their sizes.
set -euo pipefail
cd "$(dirname "$0")/../dist"
sha256sum configsync* >SHA256SUMS
du --apparent-size --si -- *
