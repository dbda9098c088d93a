#!/usr/bin/env bash
# Runs a debug build with settings that shorten it and the tests; decision 0028 explains them.
# They are all in the environment, which SwiftPM ignores, so a plain `swift build` can reuse the objects.
# usage: with-debug-settings.sh swift build|test [ARGUMENT...]
set -euo pipefail
cd "$(dirname "$0")/.."
# They rely on the toolchain's internals, so other versions get plain SwiftPM.
Scripts/is-tested-swift.sh || exec "$@"

target=$(swiftc -print-target-info)
resources=$(jq -r .paths.runtimeResourcePath <<<"$target")

export REAL_SWIFT_FRONTEND=$resources/../../bin/swift-frontend
export SWIFT_DRIVER_SWIFT_FRONTEND_EXEC=$PWD/Scripts/swift-frontend.sh
# The driver would look for the toolchain next to the wrapper.
export SWIFT_DRIVER_SWIFTSCAN_LIB=$resources/host/lib_InternalSwiftScan.so
export ADDITIONAL_SWIFT_DRIVER_FLAGS="-resource-dir $resources"

# Whole modules compile faster, but the first edit after them recompiles every dependent module. So they serve only
# builds that no edit follows, and only if no Swift file has been compiled yet: they must not replace incremental state.
if [[ ${CI:-} = true || ${WHOLE_MODULES:-} = true ]] \
  && ! compgen -G "$(swift build --show-bin-path)/*.build/*.swift.o" >/dev/null; then
  # SwiftPM expects an object per file, which takes -num-threads.
  ADDITIONAL_SWIFT_DRIVER_FLAGS+=" -whole-module-optimization -num-threads 2 -disable-batch-mode -no-emit-module-separately-wmo"
fi
# Tests must not inherit these.
if [ "$2" = build ]; then
  # The compilers spend much of their time on allocations and page faults.
  export LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always
  # SwiftPM passes a package's traits in the order of a set, and recompiles it whenever that changes.
  export SWIFT_DETERMINISTIC_HASHING=1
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
