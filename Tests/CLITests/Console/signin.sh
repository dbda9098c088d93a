#!/usr/bin/env bash
# tier: integration
# needs: chromium python:browser
# A member without a reconciler, over TLS: sign-in by certificate, password and issuer, and requests of other sites.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/console.sh"
for dir in own other; do configsync cert ca acme --dir $dir && configsync cert issue ada --dir $dir; done
configsync cert issue default --member --hosts 127.0.0.1 --dir own
export CONSOLE=https://127.0.0.1:${ports[7]} CURL_CA_BUNDLE=own/ca.pem
issuer=http://localhost:${ports[6]}
background issuer "$(python_of browser)" "$here/issuer.py" "${ports[6]}"
eventually curl -fo keys.json "$issuer/keys"
serve_plain --listen-console "$CONSOLE" --cert-file own/default.pem --key-file own/default.key --trusted-ca-file own/ca.pem \
  --oidc-issuer-url "$issuer" --oidc-client-id console --oidc-jwks-file keys.json --bcrypt-cost 4
eventually answers status .keys 0
says 22 'only accepts local requests' ask status -H Host:other.example
add_users /a/
for user in spiffe://acme/user/ada oidc:ines; do
  configsync auth user add $user --no-password && configsync auth user give-role $user guest
done
configsync put /a/key 1 && configsync put /b/key 2

for path in status events 'key?key=/a/key'; do says 22 'Sign in first' ask "$path"; done
says 0 '"user":"spiffe://acme/user/ada"' ask status --cert own/ada.pem --key own/ada.key
if ask status --cert other/ada.pem --key other/ada.key; then false; fi
form='{"name": "guest", "password": "guestpw"}'
says 22 "Cross-origin" ask session -d "$form"
says 0 'SameSite=Strict; Path=/; HttpOnly; Secure' ask session -i -H configsync-console:1 -d "$form"
says 22 'may not embed' ask status -H sec-fetch-site:same-site
says 22 "Cross-origin" ask status -H sec-fetch-site:same-site -H sec-fetch-mode:navigate
says 0 "require-trusted-types-for 'script'" curl -i "$CONSOLE"
answers commits '[.commits[] | .result, .author, .folder]' '["hand","root","/a/"]'
curl -f -b "$work/cookies" -X DELETE -H configsync-console:1 "$CONSOLE/console/v1/session"
says 22 'Sign in first' ask status
post session "$form"
etcdctl user passwd guest --interactive=false <<<other
says 22 'Sign in first' ask status
browse single_sign_on
