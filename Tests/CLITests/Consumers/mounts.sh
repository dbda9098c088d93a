#!/usr/bin/env bash
# tier: slow
# needs: namespaces
# `render` writes into a directory that is a mount point, and names the mount of a single file at its start.
# shellcheck disable=SC2016 # Other shells expand the variables in single quotes.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

cd "$work"
mkdir host guest
touch host.json guest.json
mounted() { unshare -rm sh -c 'mount --bind "$1" "$2" && shift 2 && exec "$@"' sh "$1" "$2" "$program" render "${@:3}"; }
says 2 'is a mount point' mounted host.json guest.json --prefix /app/ --out guest.json

serve_plain
for size in 1 2; do
  configsync put /app/pool/size $size
  mounted host guest --once --prefix /app/ --out-dir guest
  holds host/pool/size $size
done
same "$(find host -name '..configsync-*' | wc -l)" 1
