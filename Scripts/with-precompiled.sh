#!/usr/bin/env bash
# Runs a debug build in which Clang reads the standard headers of C++ once, not for each file of BoringSSL.
# The flags go by the environment: SwiftPM does not see them, so a plain `swift build` afterwards compiles nothing anew.
# usage: with-precompiled.sh swift build|test [ARGUMENT...]
set -euo pipefail
cd "$(dirname "$0")/.."

# Clang refuses a precompiled header unless compiler, target and language options are those of the file at hand.
target=$(swiftc -print-target-info)
clang=${CC:-$(jq -r .paths.runtimeResourcePath <<<"$target")/../../bin/clang}
mkdir -p .build
if "$clang" -target "$(jq -r .target.triple <<<"$target")" -std=c++17 -fblocks -fPIC -fpch-instantiate-templates \
  -x c++-header Scripts/precompiled.hpp -o .build/precompiled.pch; then
  echo '-std=c++17 -include-pch <CFGDIR>/precompiled.pch' >.build/precompiled.cfg
  # The edit replaces a flag that only files of C++ have.
  export CCC_OVERRIDE_OPTIONS="${CCC_OVERRIDE_OPTIONS:-#} s/^-std=c[+][+]17$/--config=.build/precompiled.cfg/"
else
  echo "the headers of C++ could not be precompiled: the build takes longer" >&2
fi
exec "$@"
