#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: a stream must be open before its token expires
# Access ends with an issuer's token and with a lockout, at a member and at a relay.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
cd "$work"
b64() { basenc --base64url -w0 | tr -d =; }
# Members accept a token for 60 seconds after its expiry.
token() { # FILE ADDRESS SECONDS
  printf %s.%s "$(printf '{"alg":"EdDSA","kid":"a"}' | b64)" \
    "$(jq -cn "{iss: \"https://sso.example\", aud: \"app\", email: \"$2\", groups: [\"team\"], exp: (now - 60 + $3)}" | b64)" >signed
  echo "$(cat signed).$(openssl pkeyutl -sign -inkey issuer.key -rawin -in signed | b64)" >next && mv next "$1"
}
root() { configsync "$@" --user root:rootpw; }
openssl genpkey -algorithm ed25519 -out issuer.key
jq -n --arg x "$(openssl pkey -in issuer.key -pubout -outform DER | tail -c 32 | b64)" \
  '{keys: [{kty: "OKP", crv: "Ed25519", kid: "a", x: $x}]}' >keys.json
cat >issuers.yaml <<'END'
apiVersion: configsync/v1
issuers: [{name: sso, url: "https://sso.example", audiences: [app], usernameClaim: email, groupsClaim: groups, jwksFile: keys.json}]
END
serve_plain --oidc-config issuers.yaml --bcrypt-cost 4
configsync put /a/key first
configsync auth user add root --new-password rootpw && configsync auth user give-role root root
configsync auth role add team && configsync auth role grant team read --prefix /a/
configsync auth role grant team readwrite --prefix /.configsync/consumers/a/
configsync auth user add configsync:group:sso:team --no-password && configsync auth user give-role configsync:group:sso:team team
configsync auth enable
declare -A urls=([member]=$CONFIGSYNC_ENDPOINTS [relay]=http://127.0.0.1:${ports[2]})
background server_relay "$program" relay --prefix /a/ --user root:rootpw --listen-client-urls "${urls[relay]}" \
  --listen-http "http://127.0.0.1:${ports[3]}"
token dan Dan@Example.com 900
eventually has /a/key first --token-file dan --endpoints "${urls[relay]}"

# One watch keeps its token, and another gets a new one in its file.
token kept eve@example.com 10 && cp kept renewed
for at in member relay; do
  for file in kept renewed; do
    background "$at-$file" "$program" watch --prefix /a/ --token-file $file --endpoints "${urls[$at]}"
  done
done
for number in 1 2 3 4; do
  background render$number "$program" render --prefix /a/ --out $number.json --instance expired$number --record-ttl 3s \
    --token-file kept --endpoints "${urls[relay]}"
done
has_all() { root put /a/key "$1" && for name in {member,relay}-{kept,renewed}; do grep -q "$1" "$name.log" || return; done; }
eventually has_all second
token renewed eve@example.com 900
poll() { curl -sS -o body -D head -w '%{http_code}' -H "Authorization: Bearer $(cat kept)" "${@:2}" "http://127.0.0.1:${ports[3]}/config/v1/a/$1"; }
prints_exactly 200 poll ''
prints_exactly 304 poll '?wait=300' -H "If-None-Match: $(grep -i ^etag head | cut -d' ' -f2 | tr -d '\r')"
prints_exactly 401 poll ''
root put /a/key third
for at in member relay; do
  ends $at-kept 1
  says 1 '' grep third $at-kept.log
  logs $at-kept expired
  logs $at-renewed third
done

# An instance whose token has expired is reported, and doesn't count as one that has left.
silent() { { root status || (($? == 1)); } | grep 'stopped reporting' | grep -o 'expired[1-4]' | sort -u | xargs; }
eventually prints_exactly 'expired1 expired2 expired3 expired4' silent

# Dan has only read at the relay, and the issuer spells his address with capitals.
says 0 'locked out' root auth user lock sso:dan@example.com
for at in member relay; do eventually says 1 'is locked out' configsync get /a/key --token-file dan --endpoints "${urls[$at]}"; done
says 0 unlocked root auth user unlock sso:DAN@example.com
has /a/key third --token-file dan
for _ in first again; do says 2 'no sign-in with it' root auth user lock sso:dna@example.com; done
token dna dna@example.com 900
says 1 'locked out' configsync get /a/key --token-file dna

configsync context add production --endpoints "${urls[member]}" --group acme --use
configsync context add staging --endpoints "http://127.0.0.1:${ports[4]}" --group acme
says 0 'Repeat it for: staging' env -u CONFIGSYNC_ENDPOINTS "$program" auth user lock sso:eve@example.com --user root:rootpw
