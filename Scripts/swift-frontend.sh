#!/usr/bin/env bash
# Runs Swift's compiler with flags that depend on the module, for which SwiftPM has no settings.
# `with-debug-settings.sh` installs this wrapper. With it and whole modules, a first build in CI takes 1,040 s of CPU time
# instead of over 1,340 s.
set -euo pipefail

case " $* " in
  *" -module-name NIOCore "* | *" -module-name NIOPosix "* | *" -module-name NIOHTTP2 "*)
    # Unoptimized, they take an eighth of the integration tier's CPU time, but optimizing them pays off only over both tiers.
    # Their assertions detect calls from the wrong event loop.
    if [ "${CI:-}" = true ]; then set -- "$@" -O -assert-config Debug; fi
    ;;
  *" -module-name ArgumentParser "*)
    # With DEBUG, every run of a command validates its declaration many times. CommandDeclarationTests do it once.
    set -- "${@/#DEBUG/NDEBUG}"
    ;;
esac

# The verifiers look for bugs in the compiler, not in the source. Release builds keep the defaults.
if [[ " $* " = *" -frontend -c "* ]]; then set -- "$@" -disable-llvm-verify -sil-verify-none; fi

# SwiftPM asks a plugin's compiler for a file of diagnostics, which a whole module can't have beside a map of outputs.
# A plugin needs nothing from that map, whose files would end up in the working directory.
if [[ " $* " = *" -serialize-diagnostics-path "*/plugins/cache/* ]]; then
  for ((index = 1; index < $#; index++)); do
    [ "${!index}" != -supplementary-output-file-map ] || set -- "${@:1:index-1}" "${@:index+2}"
  done
fi

# Backtraces need only line tables, and test discovery only the index of the tests. A debugger needs DEBUG_INFO=full.
if [ "${DEBUG_INFO:-}" != full ]; then
  is_test=false
  if [[ " $* " =~ \ -module-name\ [[:alnum:]]+Tests\  ]]; then is_test=true; fi
  arguments=()
  while (($# > 0)); do
    case $1 in
      -g) arguments+=(-gline-tables-only) ;;
      -index-system-modules) ;;
      -index-store-path) if $is_test; then arguments+=("$1"); else shift; fi ;;
      *) arguments+=("$1") ;;
    esac
    shift
  done
  set -- "${arguments[@]}"
fi
exec "$REAL_SWIFT_FRONTEND" "$@"
