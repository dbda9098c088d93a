#!/usr/bin/env bash
# tier: integration
# needs: python:consumers
# With --client-cert-optional, only an issuer's token with a role opens a route of a member or a relay. routes.py has the table.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
certs=$work/certs user=spiffe://acme/user
configsync cert ca acme --dir "$certs" >/dev/null
configsync cert issue host --member --hosts 127.0.0.1 --dir "$certs" >/dev/null
for name in admin relay revoked; do configsync cert issue $name --dir "$certs" >/dev/null; done
configsync cert revoke "$certs/revoked.pem" --dir "$certs" >/dev/null
listener=(--cert-file "$certs/host.pem" --key-file "$certs/host.key" --trusted-ca-file "$certs/ca.pem" --client-crl-file "$certs/ca.crl")
export CONFIGSYNC_ENDPOINTS=https://127.0.0.1:${ports[0]} CONFIGSYNC_CACERT=$certs/ca.pem CONFIGSYNC_CERT=$certs/admin.pem CONFIGSYNC_KEY=$certs/admin.key
relay=https://127.0.0.1:${ports[2]}

encode() { basenc --base64url -w 0 | tr -d =; }
mint() { # NAME [JQ-UPDATE]
  local text
  text=$(printf '{"alg":"RS256","kid":"1"}' | encode).$(jq -cjn --arg sub "$1" \
    '{iss: "https://login.example.com", aud: "configsync", sub: $sub, exp: (now + 3600 | floor)} | '"${2:-.}" | encode)
  echo "$text.$(printf %s "$text" | openssl dgst -sha256 -sign "$work/issuer.key" | encode)" >"$work/$1.token"
}
openssl genrsa -out "$work/issuer.key" 2048 2>/dev/null
jq -n --arg n "$(openssl rsa -in "$work/issuer.key" -noout -modulus | cut -d = -f 2 | basenc --base16 -d | encode)" \
  '{keys: [{kty: "RSA", alg: "RS256", kid: "1", n: $n, e: "AQAB"}]}' >"$work/jwks.json"
cat >"$work/issuers.yaml" <<END
apiVersion: configsync/v1
issuers:
  - {name: oidc, url: "https://login.example.com", audiences: [configsync], groupsClaim: groups, jwksFile: jwks.json, jwksRefresh: 0}
  - {name: down, url: "http://127.0.0.1:${ports[7]}", audiences: [configsync]}
END
for name in stranger roleless; do mint $name; done
for name in admitted locked; do mint $name '.groups = ["admins"]'; done
mint expired '.groups = ["admins"] | .exp -= 7200'
mint audience '.groups = ["admins"] | .aud = "other"'
mint unchecked ".iss = \"http://127.0.0.1:${ports[7]}\""

start() { # FLAG...
  serve_plain "${listener[@]}" --bcrypt-cost 4 --initial-admin $user/admin --oidc-config "$work/issuers.yaml" "$@"
  CONFIGSYNC_CERT=$certs/relay.pem CONFIGSYNC_KEY=$certs/relay.key background relay "$program" relay --prefix /app/ "${listener[@]}" \
    --listen-client-urls "$relay" --listen-http "https://127.0.0.1:${ports[3]}" "$@"
  eventually curl -fsS --cacert "$certs/ca.pem" --cert "$certs/admin.pem" --key "$certs/admin.key" "$relay/livez"
}
bare() { env -u CONFIGSYNC_CERT -u CONFIGSYNC_KEY "$@"; }
table() { "$(python_of consumers)" -B "$project/Tests/CLITests/Access/routes.py" "$1" "$work" "${ports[0]}" "${ports[2]}" "${ports[3]}"; }

says 2 'needs --oidc' configsync server "${listener[@]}" --client-cert-optional
says 2 'needs --trusted-ca-file' configsync relay --prefix /app/ --client-cert-optional

# Without the flag, a token is not enough.
start
configsync put /app/size 1 >/dev/null
configsync auth user add root --new-password secret >/dev/null
configsync auth user add oidc:roleless --no-password >/dev/null
configsync auth init --admin $user/admin --admin group:oidc:admins --relay $user/relay=/app/ >/dev/null
configsync auth enable >/dev/null
says 2 'is locked out, but it is no user' configsync auth user lock oidc:locked
for endpoint in "$CONFIGSYNC_ENDPOINTS" "$relay"; do
  eventually has /app/size 1 --endpoints "$endpoint" --token-file "$work/admitted.token"
  says 2 'requires a client certificate' bare "$program" get /app/size --endpoints "$endpoint" --token-file "$work/admitted.token"
done
stop relay && stop server

start --client-cert-optional
for endpoint in "$CONFIGSYNC_ENDPOINTS" "$relay"; do
  eventually prints_exactly 1 bare CONFIGSYNC_TOKEN="$(<"$work/admitted.token")" "$program" get /app/size --endpoints "$endpoint"
  ETCDCTL_ENDPOINTS=$endpoint prints_exactly 1 etcdctl --cacert "$certs/ca.pem" --user "token:$(<"$work/admitted.token")" \
    get /app/size --print-value-only
  has /app/size 1 --endpoints "$endpoint" --user root:secret
  says 1 'authentication failed' bare "$program" get /app/size --endpoints "$endpoint" --user root:secret
  says 1 "run 'configsync login --endpoints https://" bare "$program" get /app/size --endpoints "$endpoint"
  says 1 'is locked out' bare "$program" get /app/size --endpoints "$endpoint" --token-file "$work/locked.token"
  says 1 '' bare CONFIGSYNC_TOKEN="$(<"$work/admitted.token")" "$program" exec --once --endpoints "$endpoint" --prefix /app/ -- printenv CONFIGSYNC_TOKEN
done
curl -fsS --cacert "$certs/ca.pem" --cert "$certs/admin.pem" --key "$certs/admin.key" "$CONFIGSYNC_ENDPOINTS/v3/auth/authenticate" \
  -d '{"name": "root", "password": "secret"}' | jq -r .token >"$work/password.token"
table enabled

# A member that admits everyone with a certificate, so that the relay follows it.
stop server
serve_plain "${listener[@]}" --oidc-config "$work/issuers.yaml" --client-cert-optional
eventually has /app/size 1 --endpoints "$relay"
table disabled

stop relay && stop server && rm -r "$work/data"
start --client-cert-optional
table emptied
