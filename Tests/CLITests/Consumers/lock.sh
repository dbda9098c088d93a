#!/usr/bin/env bash
# tier: slow
# needs: none
# timed: a program must be killed before a lease of 10 s expires
# `lock` never lets its program, or a descendant that it was asked to stop, outlive the lock.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve_plain
cd "$work"
# A worker notes each signal, and exits only when the file `finish` appears.
cat >worker <<'END'
#!/bin/sh
for name in TERM INT HUP QUIT USR1; do trap "echo $name >>signals" "$name"; done
echo $$ >worker.pid
until [ -e finish ]; do sleep 0.05; done
exit 7
END
chmod +x worker

hold() { # TTL PROGRAM...
  rm -f worker.pid finish signals
  background holder "$program" lock job --ttl "$1" -- "${@:2}"
  eventually test -s worker.pid
}
is_gone() { ! grep -qs '^State:.[^Z]' "/proc/$(cat worker.pid)/status"; }
queue_is() { same "$(etcdctl get --prefix job/ -w json | jq '.count // 0')" "$1"; }
lease() { printf %x "$(etcdctl get --prefix job/ -w fields | sed -n 's/^"Lease" : //p')"; }

# Exit codes, the environment and the standard input.
says 3 '' configsync lock job -- sh -c 'exit 3'
says 137 '' configsync lock job -- sh -c 'kill -KILL $$'
says 127 'no-such-program' configsync lock job -- no-such-program
says 126 'worker.txt' configsync lock job -- "$(touch worker.txt && realpath worker.txt)"
same "$(CONFIGSYNC_PASSWORD=canary configsync lock job -- sh -c 'echo "${CONFIGSYNC_PASSWORD-unset}"')" unset
same "$(configsync lock job -- cat <<<typed)" typed
queue_is 0

# Signals reach the program, which keeps the lock. A signal to a waiter removes it from the queue.
hold 1h ./worker
for name in TERM INT QUIT USR1; do
  kill "-$name" "${pids[holder]}"
  eventually grep -q "$name" signals
done
background waiter "$program" lock job --ttl 1h -- touch ran
eventually queue_is 2
ends waiter 143 TERM
queue_is 1
test ! -e ran
touch finish
ends holder 7
queue_is 0

# The lock outlasts a shell whose child is still stopping.
hold 1h sh -c './worker; true'
kill "${pids[holder]}"
eventually grep -q TERM signals
queue_is 1
touch finish
ends holder 143

# A daemon of a program that exits on its own keeps running.
hold 1h sh -c './worker &'
ends holder 0
says 1 '' is_gone
touch finish
eventually is_gone

# Ctrl-C at a terminal reaches the program once, even if the guard has not left its process group yet.
clang -shared -fPIC -x c -o stall.so - <<'END'
#include <sys/syscall.h>
#include <unistd.h>
int setpgid(pid_t process, pid_t group) {
  while (access("signals", F_OK) != 0) usleep(10000);
  return syscall(SYS_setpgid, process, group);
}
END
rm -f worker.pid finish signals
mkfifo keyboard
exec 6<>keyboard
background terminal sh -c 'exec script -qec "LD_PRELOAD=$PWD/stall.so exec $0 lock job --ttl 1h -- ./worker" /dev/null <keyboard' "$program"
eventually test -s worker.pid
printf '\003' >&6
eventually grep -q INT signals
queue_is 1
touch finish
ends terminal 7
holds signals INT

# A revoked lease stops the program, and `lock` waits for it.
hold 1h ./worker
etcdctl lease revoke "$(lease)" >/dev/null
eventually grep -q TERM signals
kill -0 "${pids[holder]}"
touch finish
ends holder 1
logs holder 'lost the lock'

# SIGKILL of `lock` kills even a descendant in another session.
hold 1h sh -c 'setsid ./worker; true'
stop holder
eventually is_gone
etcdctl lease revoke "$(lease)" >/dev/null

# The program is dead before the lease of a suspended `lock` expires.
hold 10s ./worker
kill -STOP "${pids[holder]}"
eventually queue_is 0
is_gone
ends holder 1 CONT

# Without the store, a program that ignores SIGTERM is killed.
hold 10s sh -c './worker; true'
stop server
ends holder 1
is_gone
