#!/usr/bin/env bash
# tier: slow
# needs: namespaces python:browser
# A login never reaches a plaintext endpoint outside the loopback range. The scenario has a network of its own, in which
# its member also listens on a documentation address.
[ -n "${IS_ISOLATED-}" ] || IS_ISOLATED=1 exec unshare -rn bash "$0" "$@"
ip link set lo up && ip address add 192.0.2.1/32 dev lo
# shellcheck source=Tests/CLITests/Console/sso.sh
source "${0%/*}/sso.sh"
issuer=http://127.0.0.1:${ports[6]} remote=http://192.0.2.1:${ports[0]}
background issuer "$(python_of browser)" "$here/login_issuer.py" "${ports[6]}"
eventually curl -f "$issuer/keys"
background server "$program" server --insecure --data-dir "$work/data" --listen-client-urls "$CONFIGSYNC_ENDPOINTS,$remote" \
  --listen-peer-urls "http://127.0.0.1:${ports[1]}" --bcrypt-cost 4 \
  --oidc-issuer-url "$issuer" --oidc-client-id cli --oidc-groups-claim groups
eventually configsync get --prefix /none
admit_payments

says 1 plaintext configsync login --device --endpoints "$remote"
eventually says 0 'Logged in' configsync login --device --endpoints "$CONFIGSYNC_ENDPOINTS,$remote"
has /payments/limit 5
says 1 plaintext configsync get /payments/limit --endpoints "$remote"
has /payments/limit 5 --endpoints "$remote" --user root:rootpw
