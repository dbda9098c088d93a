#!/usr/bin/env bash
# tier: slow
# needs: none
# A member closes the connections above --max-client-connections, and accepts new ones once others have ended.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

says 2 '--max-client-connections must be at least 1' \
  configsync server --data-dir "$work/data" --max-client-connections 0

serve_plain --max-client-connections 2
eventually etcdctl put key value
for name in first second; do
  background "$name" etcdctl watch --rev 1 key
  logs "$name" value
done
if curl -sf "$CONFIGSYNC_ENDPOINTS/version"; then false; fi
stop first
eventually curl -sf "$CONFIGSYNC_ENDPOINTS/version"
