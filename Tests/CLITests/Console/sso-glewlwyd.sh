#!/usr/bin/env bash
# tier: slow
# needs: glewlwyd
# Glewlwyd as the issuer: key rotations with roles from a group, the device flow, and a client that is registered
# only for HTTP Basic although the issuer advertises both methods. ROTATIONS sets the number of rotations.
# shellcheck source=Tests/CLITests/Console/sso.sh
source "${0%/*}/sso.sh"
# shellcheck source=Tests/CLITests/Console/glewlwyd.sh
source "${0%/*}/glewlwyd.sh"
says 0 client_secret_post curl -sS "$issuer/.well-known/openid-configuration"

serve_plain --listen-console "$CONSOLE" --bcrypt-cost 4 --oidc-issuer-url "$issuer" --oidc-client-id console \
  --oidc-client-secret-file "$work/secret" --oidc-cli-client-id cli --oidc-username-claim email --oidc-groups-claim groups
admit_payments
across_rotations oidc:ines@example.com

says 0 'Logged out oidc:ines@example.com' configsync logout
says 1 'configsync login' configsync get /payments/limit
start_login --device
says 0 deviceComplete approve "$page"
ends login 0
has /payments/limit "$ROTATIONS"

# Glewlwyd refreshes only the access token, so a rejected ID token takes a new login.
spoil_token
says 1 "did not renew the ID token. Run 'configsync login'" configsync get /payments/limit
