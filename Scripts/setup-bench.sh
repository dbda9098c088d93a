#!/usr/bin/env bash
# What the benchmarks need beside what setup.sh installs; without it they say so and leave it out.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1

sudo=""
[ "$(id -u)" = 0 ] || sudo=sudo

# It makes the syncs of a program slow, to see who waits for them.
command -v strace >/dev/null || $sudo apt-get install -y -qq strace >/dev/null \
  || echo "strace could not be installed: who waits for the disk is not looked at" >&2

# An HTTP/2 server with nothing behind it, as the limit for reads.
PATH=$PATH:/usr/sbin command -v nghttpd >/dev/null || $sudo apt-get install -y -qq nghttp2-server >/dev/null \
  || echo "nghttp2-server could not be installed" >&2

Scripts/newest-etcd.sh >/dev/null \
  || echo "the newest etcd could not be downloaded: the comparison is with the one of 'make setup'" >&2

[ -x .build-bench/cue/bin/cue ] || micromamba create -q -y -p "$PWD/.build-bench/cue" -c conda-forge cue >/dev/null \
  || echo "cue could not be installed (from conda-forge, with micromamba): the part 'validate' can't run" >&2
