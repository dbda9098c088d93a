#!/usr/bin/env bash
# tier: slow
# needs: none
# Two OIDC issuers behind a private CA: discovery, rotation, an outage, groups, and the causes of refusals.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
cd "$work"
site=https://127.0.0.1:${ports[5]}
staff=$site/staff/ ci=$site/ci
configsync cert ca acme --dir ca && configsync cert issue site --member --hosts 127.0.0.1 --dir ca
b64() { basenc --base64url -w0 | tr -d =; }
rotate() { # ISSUER KEY
  openssl genpkey -algorithm ed25519 -out "$2.key"
  mkdir -p "site/$1/.well-known"
  jq -n --arg url "${!1}" --arg keys "$site/$1/keys" '{issuer: $url, jwks_uri: $keys}' >"site/$1/.well-known/openid-configuration"
  jq -n --arg id "$2" --arg x "$(openssl pkey -in "$2.key" -pubout -outform DER | tail -c 32 | b64)" \
    '{keys: [{kty: "OKP", crv: "Ed25519", kid: $id, x: $x}]}' >next.json
  mv next.json "site/$1/keys"
}
token() { # KEY ISSUER CLAIMS
  printf %s.%s "$(printf '{"alg":"EdDSA","kid":"%s"}' "$1" | b64)" \
    "$(jq -cn --arg iss "$2" "{iss: \$iss, aud: \"app\", sub: \"ada\", exp: (now + 86400)} + $3" | b64)" >signed
  echo "$(cat signed).$(openssl pkeyutl -sign -inkey "$1.key" -rawin -in signed | b64)" >token
}
reads() { has /a/key 1 --token-file token; }
refused() { says 1 "$1" configsync get /a/key --token-file token; }
metric() { curl -fs "$CONFIGSYNC_ENDPOINTS/metrics" | grep -xF "$1" >/dev/null; }
start() {
  background server "$program" server --data-dir data --listen-client-urls "$CONFIGSYNC_ENDPOINTS" --bcrypt-cost 4 \
    --listen-peer-urls "http://127.0.0.1:${ports[1]}" --oidc-issuer-url "$staff" --oidc-client-id app \
    --oidc-ca-file ca/ca.pem --oidc-groups-claim groups --oidc-config issuers.yaml
  eventually curl -fs "$CONFIGSYNC_ENDPOINTS/readyz"
}
cat >issuers.yaml <<END
apiVersion: configsync/v1
issuers:
  - {name: ci, url: "$ci", audiences: [app], caFile: ca/ca.pem, groupsClaim: groups, requiredClaims: {owner: 42}}
END
rotate staff one
rotate ci job

# The member starts while the issuers are down.
start
configsync put /a/key 1
configsync auth user add root --new-password rootpw && configsync auth user give-role root root
etcdctl role add team && etcdctl role grant-permission team --prefix readwrite /a/
for user in configsync:group:oidc:team ci:deploy; do
  configsync auth user add $user --no-password && configsync auth user give-role $user team
done
configsync auth enable
eventually metric 'configsync_oidc_fetch_failing{issuer="ci"} 1'
token one "$staff" '{groups: "team"}'
refused "can't fetch the issuer's keys"
background site env -C site openssl s_server -quiet -WWW -accept "127.0.0.1:${ports[5]}" -cert ../ca/site.pem -key ../ca/site.key
eventually reads

# A group is enough, and the audit log names the person.
configsync put /a/other 2 --token-file token
says 1 'permission denied' configsync put /b/key 2 --token-file token
eventually grep -q '"user":"oidc:ada"' data/audit.jsonl
says 0 '"kvs"' curl -s -H "Authorization: bearer $(cat token)" -d '{"key": "L2Eva2V5"}' "$CONFIGSYNC_ENDPOINTS/v3/kv/range"

# A token with hundreds of groups exceeds HTTP/2's default frame size.
token one "$staff" '{groups: ([range(400) | "a-group-with-a-rather-long-name-number-\(.)-of-the-company"] + ["team"])}'
reads

# An issuer names only its own users and groups.
token job "$ci" '{sub: "deploy", owner: 42}'
eventually reads
token job "$ci" '{groups: ["team", "oidc:team"], owner: 42}'
refused "'ci:ada' does not exist"
logs server "'ci:oidc:team'"
token job "$ci" '{sub: "deploy", owner: 7}'
refused "claim 'owner' is '7'"
token job "$staff" '{groups: "team"}'
refused "unknown key 'job'"
token one "${staff%/}" '{}'
refused 'is not trusted'
token one "$staff" '{exp: 5}'
refused 'expired at 1970-01-01T00:00:05Z: etcdserver: invalid auth token'
says 1 'the token expired' configsync watch /a/key --token-file token
logs server 'expired at 1970-01-01T00:00:05Z'
says 0 '"message":"etcdserver: invalid auth token","detail":"the token expired' \
  curl -s -H "Authorization: $(cat token)" -d '{"key": "L2Eva2V5"}' "$CONFIGSYNC_ENDPOINTS/v3/kv/range"
says 1 '' grep -qF -- "$(cut -d . -f 3 token)" server.log commands.log data/audit.jsonl

rotate staff two
token two "$staff" '{groups: ["other", "team"]}'
eventually reads
token one "$staff" '{groups: "team"}'
refused "unknown key 'one'"

# The fetched keys outlast a restart during an outage.
stop site
ends server 0 TERM
start
token two "$staff" '{groups: "team"}'
reads
