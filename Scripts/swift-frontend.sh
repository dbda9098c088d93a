#!/usr/bin/env bash
# Runs Swift's compiler with other flags for the dependencies in which the tests spend most time. SwiftPM has no
# settings for a single dependency. `with-debug-settings.sh` installs this wrapper; see decision 0028.
set -euo pipefail

case " $* " in
  *" -module-name NIOCore "* | *" -module-name NIOPosix "* | *" -module-name NIOHTTP2 "*)
    # Their assertions stay enabled, since they detect calls from the wrong event loop.
    set -- "$@" -O -assert-config Debug
    ;;
  *" -module-name ArgumentParser "*)
    # With DEBUG, every run of a command validates its declaration many times. CommandDeclarationTests do it once.
    set -- "${@/#DEBUG/NDEBUG}"
    ;;
esac
exec "$REAL_SWIFT_FRONTEND" "$@"
