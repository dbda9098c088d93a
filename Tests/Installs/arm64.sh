#!/usr/bin/env bash
# Runs the README's tour and a reconciler with secrets under QEMU, with the binary of `make arm64`.
set -euo pipefail
cd "$(dirname "$0")/../.."
program=$PWD/dist/configsync-linux-arm64
export QEMU_LD_PREFIX=$PWD/.build-arm64/bookworm

readelf -h "$program" | grep -q 'Machine: *AArch64'
Scripts/manual.py "$program" README.md
Scripts/scenario.sh Secrets/reconcile "$program"
echo 'arm64 passed'
