#!/usr/bin/env bash
# tier: slow
# needs: none
# A standby whose clock is an hour ahead takes over a bake. Nobody reloads, and the bake is not shortened.
# shellcheck source=Tests/CLITests/Rollouts/fleet.sh
. "$(dirname "$0")/fleet.sh"

clang -shared -fPIC -x c -o "$work/ahead.so" - <<'END'
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec *time) {
  int result = syscall(SYS_clock_gettime, clock, time);
  if (result == 0 && clock == CLOCK_REALTIME) time->tv_sec += 3600;
  return result;
}
END

bake=45
steps "{percent: 1, bake: ${bake}s}"
start_store
propose v1
LEASE=15s start_daemon
goes_live
LD_PRELOAD=$work/ahead.so LEASE=15s start_daemon standby
logs standby 'on standby'
start_instances api 10 --record-ttl 20s

propose v2
eventually record_is '.healthySeconds >= 3' true
stop daemon
killed=$SECONDS
saved=$(record .healthySeconds)
same "$(have_seen v2)" api-1

goes_live
((SECONDS - killed >= bake - saved))
logs standby 'applied a commit'
eventually running_are v2 api-{1..10}
for name in api-{1..10}; do seen_is "$name" 'v1 v2'; done
eventually is_clean

# The standby's clock was ahead, unless the binary is static and ignores LD_PRELOAD.
if ldd "$program" >/dev/null 2>&1; then
  applied=$(etcdctl get "/.configsync/sources/acme/commits/$head" --print-value-only | jq -r .appliedAt)
  (($(date -d "$applied" +%s) > EPOCHSECONDS + 3000))
fi
