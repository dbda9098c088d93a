#!/usr/bin/env bash
# tier: integration
# needs: none
# A local run that omits a secret gives the program nothing that the secret overrides.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
printf 'token: placeholder\nregion: eu\n' >common.yaml
echo 'port: 80' >api.yaml
seal api.yaml token canary-token
commit
both=(--repo . --prefix /common/ --prefix /api/)
same "$(TOKEN=mine configsync exec "${both[@]}" -- printenv TOKEN)" mine
same "$(configsync render "${both[@]}" --once --format json | jq -cS .)" '{"port":80,"region":"eu"}'
# An earlier prefix's secret hides nothing.
same "$(configsync exec --repo . --prefix /api/ --prefix /common/ -- printenv TOKEN)" placeholder
