#!/usr/bin/env bash
# tier: integration
# needs: none
# Without --source, the active and the standby reconciler label their metrics with the name in configsync.yaml.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve_plain
echo 'size: 1' >app.yaml
commit
exports() { curl -fs "http://127.0.0.1:$1/metrics" | grep -Fx "$2"; } # PORT LINE
background active "$program" run --repo . --lease-ttl 1h --listen-metrics "127.0.0.1:${ports[2]}"
eventually exports "${ports[2]}" 'configsync_source_active{source="acme"} 1'
background standby "$program" run --repo . --lease-ttl 1h --listen-metrics "127.0.0.1:${ports[3]}"
eventually exports "${ports[3]}" 'configsync_source_active{source="acme"} 0'
