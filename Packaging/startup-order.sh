#!/usr/bin/env bash
# Usage: startup-order.sh BINARY
# Prints the symbols that a short command touches, for the linker to place side by side. Scattered over the binary,
# they cost hundreds of page faults at each start. decisions/0023-release.md has the trade-offs.
set -euo pipefail
program=$(realpath "$1")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch/starter"
cd "$scratch/starter"

# Runs a command without the builder's variables and Git settings.
isolated() { env -i PATH="$PATH" HOME="$scratch" GIT_CONFIG_NOSYSTEM=1 "$@" >&2; }
trace() { # ARGUMENT...
  isolated valgrind --quiet --tool=callgrind --demangle=no --compress-strings=no --separate-recs=1 \
    --callgrind-out-file="$scratch/trace.%p" "$program" "$@"
}

isolated "$program" init
# Policies run in a worker process, which the program can't start under Valgrind.
sed -i '/^policies:/d' configsync.yaml
# Backdate the files: those as new as Git's index count as possibly modified, and take a different code path.
find . -type f -exec touch -d '1 minute ago' {} +
isolated git add --all
isolated git -c user.name=release -c user.email=release@example.com commit --quiet --message 'Add the starter'
trace --version
trace validate

# Swift's runtime scans all protocol conformance descriptors, whose mangled names end in Mc.
nm --numeric-sort --just-symbols "$program" | grep '^.s.*Mc$'
grep -h '^fn=' "$scratch"/trace.* | cut -d= -f2- | LC_ALL=C sort -u
