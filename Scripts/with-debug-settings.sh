#!/usr/bin/env bash
# Runs a debug build with settings that shorten it and the tests; decision 0028 explains them.
# Outside CI they are all in the environment, which SwiftPM ignores, so a plain `swift build` recompiles nothing.
# usage: with-debug-settings.sh swift build|test [ARGUMENT...]
set -euo pipefail
cd "$(dirname "$0")/.."

target=$(swiftc -print-target-info)
resources=$(jq -r .paths.runtimeResourcePath <<<"$target")

export REAL_SWIFT_FRONTEND=$resources/../../bin/swift-frontend
export SWIFT_DRIVER_SWIFT_FRONTEND_EXEC=$PWD/Scripts/swift-frontend.sh
# The driver would look for the toolchain next to the wrapper.
export SWIFT_DRIVER_SWIFTSCAN_LIB=$resources/host/lib_InternalSwiftScan.so
export ADDITIONAL_SWIFT_DRIVER_FLAGS="-resource-dir $resources"

# Whole modules compile faster, but not incrementally. SwiftPM expects an object per file, which takes -num-threads.
if [ "${CI:-}" = true ]; then
  set -- "$@" -Xswiftc -whole-module-optimization -Xswiftc -disable-batch-mode -Xswiftc -num-threads -Xswiftc 2
  set -- "$@" -Xswiftc -no-emit-module-separately-wmo
fi
if [ "${DEBUG_INFO:-}" != full ]; then
  export CCC_OVERRIDE_OPTIONS="${CCC_OVERRIDE_OPTIONS:-#} s/^-g$/-gline-tables-only/"
fi

# Clang reads the standard headers of C++ once, not for each file of BoringSSL.
# It refuses a precompiled header unless compiler, target and language options are those of the file at hand.
clang=${CC:-$resources/../../bin/clang}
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
