#!/usr/bin/env bash
# Runs a debug build with settings that shorten it and the tests. Release and sanitizer builds don't use it.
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
  # A plain `swift build` may therefore recompile such packages.
  export SWIFT_DETERMINISTIC_HASHING=1
fi
if [ "${DEBUG_INFO:-}" != full ]; then
  export CCC_OVERRIDE_OPTIONS="${CCC_OVERRIDE_OPTIONS:-#} s/^-g$/-gline-tables-only/"
fi

# Over a third of a first build goes into the two copies of BoringSSL, in swift-nio-ssl and swift-crypto, and most of that into
# the standard headers of C++. Precompiling those saves a sixth of the build. The alternatives are worse:
# - `-fdelayed-template-parsing` saves less than half as much.
# - Precompiling BoringSSL's own headers would nearly halve its time again, but its files depend on their order.
# - Without swift-crypto, we would call BoringSSL's private interface, and swift-certificates and jwt-kit would still need it.
# - No other package takes more than 7% of the time.
# Clang refuses a precompiled header unless compiler, target and language options are those of the file at hand.
clang=${CC:-$resources/../../bin/clang}
mkdir -p .build
if "$clang" -target "$(jq -r .target.triple <<<"$target")" -std=c++17 -fblocks -fPIC -fpch-instantiate-templates \
  -x c++-header Scripts/precompiled.hpp -o .build/precompiled.pch; then
  echo '-std=c++17 -include-pch <CFGDIR>/precompiled.pch' >.build/precompiled.cfg
  # The edit replaces a flag that only files of C++ have. A package that stops asking for C++17 loses the gain.
  export CCC_OVERRIDE_OPTIONS="${CCC_OVERRIDE_OPTIONS:-#} s/^-std=c[+][+]17$/--config=.build/precompiled.cfg/"
else
  echo "the headers of C++ could not be precompiled: the build takes longer" >&2
fi
exec "$@"
