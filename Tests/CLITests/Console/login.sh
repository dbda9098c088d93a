#!/usr/bin/env bash
# tier: slow
# needs: python:browser
# `login` and `logout` with a strict issuer: refreshes, precedence, other clusters, and a console with several issuers.
# shellcheck source=Tests/CLITests/Console/sso.sh
source "${0%/*}/sso.sh"
issuer=http://127.0.0.1:${ports[6]}
background issuer "$(python_of browser)" "$here/login_issuer.py" "${ports[6]}"
eventually curl -f "$issuer/keys"
approve() { location "$1"; }
control() { curl -fsS "$issuer/control" -d "$1" >/dev/null; }
seen() { same "$(curl -fsS "$issuer/control" | jq -c "$1")" "$2"; } # FILTER JSON

echo 'a+b%41:c d' >"$work/secret"
cat >"$work/issuers.yaml" <<END
apiVersion: configsync/v1
issuers:
  - {name: partners, displayName: Partners, url: "$issuer/partners", clientId: other}
  - {name: ci, url: "$issuer/ci", audiences: [ci]}
END
start() {
  serve_plain --listen-console "$CONSOLE" --bcrypt-cost 4 --oidc-issuer-url "$issuer" --oidc-client-id console \
    --oidc-client-secret-file "$work/secret" --oidc-cli-client-id cli --oidc-groups-claim groups --oidc-config "$work/issuers.yaml"
}
start
says 1 'authentication is disabled' configsync login
admit_payments

# The first code is lost to the wrong authentication method. The console gets another.
answers session '[.issuers[].label]' '["Sign in with default","Sign in with Partners"]'
same "$(console_sign_in page=//other.example/)" "$CONSOLE/"
answers status .user oidc:ines
console_sign_in issuer=ci
says 0 'not configured for sign-in' ask session

says 1 'configsync login' configsync get /payments/limit
says 2 '--issuer: default, partners' configsync login
export CONFIGSYNC_ISSUER=default
start_login
says 22 'does not belong' curl -sS --fail-with-body "$CONFIGSYNC_REDIRECT_URL?code=x&state=x"
curl -fsS "$(approve "$page")"
ends login 0
same "$(stat -c %a "$logins" "${logins%/*}")" $'600\n700'
has /payments/limit 5
has /other/limit 6 --user root:rootpw
says 1 'configsync login' configsync get /payments/limit --endpoints "http://localhost:${ports[0]}"
seen .refreshes 0

# Tokens that last ten seconds are due at once, so every command needs a refresh.
control lifetime=10
spoil_token
for n in 1 2 3 4; do background "get$n" "$program" get /payments/limit; done
for n in 1 2 3 4; do ends "get$n" 0; done
control lifetime=3600
has /payments/limit 5
seen '[.refreshes > 1, .reuses]' '[true,0]'

# A watch reconnects with a token whose key is gone.
background watch "$program" watch --prefix /payments/ --from-revision 2
logs watch /payments/limit
ends server 0 TERM
control key=second
CONFIGSYNC_USER=root:rootpw start
as_root put /payments/later 7
logs watch /payments/later
stop watch

control revoke=all
spoil_token
says 1 "Run 'configsync login'" configsync get /payments/limit
says 0 'code ABCD-EFGH' configsync login --device
has /payments/limit 5

# No state of the home directory breaks a command.
printf '%s\n' '#!/bin/sh' 'exec curl -sL "$@"' >"$work/browser" && chmod +x "$work/browser"
says 0 'Logged in as oidc:ines' env -u HOME XDG_STATE_HOME="$work/state" BROWSER="$work/browser" configsync login
for home in '' /dev/null "$work/missing"; do
  says 0 "$CONFIGSYNC_ENDPOINTS" env HOME="$home" configsync endpoint status
  says 0 'Not logged in' env HOME="$home" configsync logout
done
says 2 'set HOME' env -u HOME configsync login
echo '{' >"$work/state/configsync/logins.json"
says 0 'is corrupt' env XDG_STATE_HOME="$work/state" configsync endpoint status

# Another cluster at the same address gets no token: its log would have the refusal.
ends server 0 TERM
: >"$work/server.log"
rm -r "$work/data"
serve_plain --name other --initial-cluster-token other --bcrypt-cost 4
admit_payments
says 1 'is not for the cluster at' configsync get /payments/limit
says 1 '' grep -F "$issuer" "$work/server.log"

says 0 'Logged out oidc:ines' configsync logout
seen .revocations 1
same "$(jq -c .logins "$logins")" '[]'
# A token's header and claims start with {"alg and {"iss. A shorter pattern would also match a random nonce.
says 1 '' grep -E 'canary-|eyJhbGci|eyJpc3Mi' "$work"/{commands,login,watch}.log
