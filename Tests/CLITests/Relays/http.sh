#!/usr/bin/env bash
# tier: integration
# needs: none
# timed: a relay is stale after 6 s without a response from its member
# The protocol of /config/v1, with curl. Every status and Configsync- header that occurs must be in openapi.yaml.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

first=http://127.0.0.1:${ports[3]} second=http://127.0.0.1:${ports[5]}
api=/config/v1/production/api/

# Sends a request, and checks the status and a part of the body. REPLY_FILE keeps concurrent requests apart.
responds() { # STATUS TEXT CURL-ARGUMENT...
  local file=$work/${REPLY_FILE:-reply} status
  : >"$file.body"
  status=$(curl -sS --max-time "${PATIENCE:-240}" -D "$file.headers" -o "$file.body" -w '%{http_code}' "${@:3}") || return
  { printf '%s\n' "${@:3}" && cat "$file.headers"; } >>"$work/traffic"
  [[ $status = "$1" && $(<"$file.body") = *"$2"* ]] || { echo "expected $1 and '$2', found $status: $(<"$file.body")" >&2 && false; }
}
header() { tr -d '\r' <"$work/reply.headers" | sed -n "s/^$1: //Ip"; }
body_is() { same "$(jq -c . "$work/reply.body")" "$1"; }

# Sends a request in the background. `ends NAME 0` checks its response.
expect_later() { # NAME STATUS TEXT CURL-ARGUMENT...
  REPLY_FILE=$1 background "$1" responds "${@:2}"
}
waiting_are() { says 0 "configsync_relay_waiting_requests $2" curl -s "$1/metrics"; } # RELAY COUNT
status_has() { [[ $(configsync status "${@:2}" 2>&1) = *"$1"* ]]; }
is_stale() { responds 200 '' "$1" && [[ $(header configsync-stale) =~ ^[0-9]+$ ]]; }

printf 'files:\n  - {match: "**/*.bin", encode: raw}\n' >>configsync.yaml
mkdir -p production/images
printf 'version: "1.10"\npool: {size: 10}\n' >production/api.yaml
printf '\xff\xfe' >production/images/logo.bin
echo 'host: db' >production/database.yaml
seal production/database.yaml password hush-hush-hush
serve
publish
background first "$program" relay --prefix /production/ --name first --record-ttl 10m \
  --listen-client-urls "http://127.0.0.1:${ports[2]}" --listen-http "$first"
background second "$program" relay --prefix /production/ --name second --trust-local --max-waiting-requests 1 \
  --listen-client-urls "http://127.0.0.1:${ports[4]}" --listen-http "$second,unix://$work/http.sock"

# The body is typed, and the ETag is the same on both relays.
for relay in "$first" "$second"; do eventually curl -fs "$relay/health"; done
responds 200 '' "$first$api"
body_is '{"pool":{"size":10},"version":"1.10"}'
same "$(header content-type) $(header cache-control) $(header configsync-stale)" 'application/json no-store '
test "$(header configsync-revision)" -ge "$(revision_of /production/api/version)"
etag=$(header etag)
eventually responds 200 '' "$second$api"
same "$(header etag)" "$etag"
for path in production/api production%2Fapi%2F; do
  responds 200 '"1.10"' "$first/config/v1/$path"
done
responds 200 '' --head "$first$api"
same "$(header etag)" "$etag"

# A proxy that compresses may weaken the ETag, or add a suffix.
for tag in "$etag" "W/$etag" "${etag%\"}-gzip\""; do
  responds 304 '' -H "If-None-Match: $tag" "$second$api"
  same "$(header etag)" "$etag"
done
responds 304 '' -H "If-None-Match: $etag" "$first$api?wait=200ms"
responds 200 '"1.10"' -H 'If-None-Match: "other"' "$first$api?wait=5m"

# Errors.
for query in wiat=60s wait=soon wait=-1s wait; do responds 400 'wait=60s' "$first$api?$query"; done
responds 400 percent-encoded "$first/config/v1/production/%ff/"
responds 400 '1 to 256 bytes' -H "Configsync-Instance: $(printf '%0257d' 0)" "$first$api"
responds 400 'zone=a' -H 'Configsync-Labels: zone' "$first$api"
responds 400 Configsync-Instance -X DELETE "$first$api"
responds 404 --prefix "$first/config/v1/staging/api/"
responds 404 'no keys' "$first/config/v1/production/none/?wait=5m"
responds 405 read-only -X PUT -d '{}' "$first$api"
same "$(header allow)" 'GET, HEAD, DELETE'
responds 422 logo "$first/config/v1/production/images/"
jq -e '.error | strings' "$work/reply.body" >/dev/null

# A key is served as its bytes, and a client can refuse old data.
curl -fsS "$first/config/v1/production/images/logo.bin?raw" | cmp - production/images/logo.bin
responds 200 '"1.10"' "$first$api?minRevision=1&maxStale=0s"
responds 503 minRevision "$first$api?minRevision=1000000"

# A web page is refused, with or without --trust-local.
for url in "$first" "$second"; do
  responds 403 --cors -H 'Origin: https://example.com' "$url$api"
  responds 403 --cors -X OPTIONS -H 'Origin: https://example.com' -H 'Access-Control-Request-Method: GET' "$url$api"
  responds 403 --host-whitelist -H 'Host: example.com' "$url$api"
done
responds 200 '' -H 'Host: localhost' "$second$api"
responds 200 '"1.10"' --unix-socket "$work/http.sock" -H 'Host: relay' "http://localhost$api"

# A commit ends a long poll. Until then, that poll uses up the second relay's limit.
expect_later poll 200 '"1.11"' -H "If-None-Match: $etag" "$second$api?wait=5m"
eventually waiting_are "$second" 1
responds 503 --max-waiting-requests "$second$api"
same "$(header retry-after)" 1

# Of two requests with the same instance, the earlier one fails.
expect_later twin 409 unique -H 'Configsync-Instance: twin' -H "If-None-Match: $etag" "$first$api?wait=5m"
eventually status_has twin
responds 304 '' -H 'Configsync-Instance: twin' -H 'Configsync-Labels: zone=a, rack=2' -H "If-None-Match: $etag" "$first$api"
change production/api.yaml s/1.10/1.11/
ends poll 0
ends twin 0
responds 204 '' -X DELETE -H 'Configsync-Instance: twin' "$first$api"

# A service gets a secret, but can't leak it through the reason for a rejection.
database=(-H 'Configsync-Instance: db-1' -H 'Configsync-Using;' "$first/config/v1/production/database/")
responds 200 '' "${database[@]}"
body_is '{"host":"db","password":"hush-hush-hush"}'
responds 304 '' -H "If-None-Match: $(header etag)" -H 'Configsync-Reason: can%27t%20use%20hush-hush-hush' "${database[@]}"
eventually status_has "can't use (sealed)"
says 1 "can't use (sealed)" configsync status -o json
says 1 '' grep -r hush-hush "$work" --include '*.log'

# With authentication, a caller needs a token and the permission to read.
says 0 '' configsync auth user add root --new-password pw
says 0 '' configsync auth user add api --new-password pw
says 0 '' configsync auth init --source acme --prefix / --admin root --consumer api=/production/api/
says 0 '' configsync auth enable
stop second
background second "$program" relay --prefix /production/ --name second --user root:pw \
  --listen-client-urls "http://127.0.0.1:${ports[4]}" --listen-http "$second"
token=$(curl -fsS "$CONFIGSYNC_ENDPOINTS/v3/auth/authenticate" -d '{"name": "api", "password": "pw"}' | jq -r .token)
eventually responds 200 '"1.11"' -H "Authorization: Bearer $token" "$second$api"
responds 200 '"1.11"' --user api:pw "$second$api"
responds 401 '' --user api:wrong "$second$api"
responds 401 token "$second$api"
same "$(header www-authenticate | cut -d " " -f 1 | xargs)" "Bearer Basic"
responds 403 '' -H "Authorization: Bearer $token" "$second/config/v1/production/database/"
TOKEN=$token INSTANCE=with-token background python python3 "$project/Examples/http/follow.py" "$second$api"
eventually status_has with-token --user root:pw
stop python
says 0 '' configsync auth disable --user root:pw

# The relay continues without the cluster, and says so.
eventually responds 200 '' "$first$api"
change production/api.yaml s/1.11/1.12/
eventually responds 200 '"1.12"' "$first$api"
stop server
eventually is_stale "$first$api"
body_is '{"pool":{"size":10},"version":"1.12"}'
responds 503 maxStale "$first$api?maxStale=1s"
# It replaces only a version that it can prove to be older.
responds 503 older -H 'If-None-Match: "other"' "$first$api"
responds 503 older -H 'If-None-Match: "other"' -H 'Configsync-Revision: 1000000' "$first$api"
responds 503 older -H 'If-None-Match: "other"' "$first/config/v1/production/new/"
responds 200 '"1.12"' -H 'If-None-Match: "other"' -H 'Configsync-Revision: 1' "$first$api"
stop first
stop second

# `dev` serves the same resource.
git rm -q production/database.yaml
commit
background dev "$program" dev --repo . --members 1 --port "${ports[0]}" --data-dir "$work/dev" --listen-console none \
  --listen-http "$first"
eventually responds 200 '"1.12"' "$first$api"

says 1 '' grep -i '^access-control-allow' "$work/traffic"
statuses=$(awk '/^HTTP\// { print $2 }' "$work/traffic" | sort -u)
same "$(xargs <<<"$statuses")" '200 204 304 400 401 403 404 405 409 422 503'
for name in $statuses $(grep -io '^configsync-[a-z-]*' "$work/traffic" | sort -uf); do
  says 0 '' grep -iE "^ +\"?$name\"?:" "$project/Documentation/openapi.yaml"
done
