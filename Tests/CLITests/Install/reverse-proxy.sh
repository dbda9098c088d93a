#!/usr/bin/env bash
# tier: slow
# needs: namespaces traefik
# Behind Traefik, which offers both HTTP versions, a TLS member serves gRPC and the gateway. It listens on 0.0.0.0, so the
# scenario runs in a network namespace.
[ -n "${ISOLATED:-}" ] || ISOLATED=1 exec unshare -rn bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

ip link set lo up
cd "$work"
says 0 '' configsync cert ca acme --dir certs
says 0 '' configsync cert issue default --member --hosts 127.0.0.1,::1 --dir certs
member=https://127.0.0.1:${ports[0]}
background server "$program" server --insecure --data-dir data --listen-peer-urls "http://0.0.0.0:${ports[1]}" \
  --initial-cluster "default=http://127.0.0.1:${ports[1]}" --initial-advertise-peer-urls "http://127.0.0.1:${ports[1]}" \
  --listen-client-urls "https://0.0.0.0:${ports[0]}" --advertise-client-urls "$member" \
  --cert-file certs/default.pem --key-file certs/default.key
eventually configsync put /a 1 --endpoints "$member" --cacert certs/ca.pem

cat >routes.yaml <<END
http:
  routers: {member: {rule: 'PathPrefix(\`/\`)', service: member}}
  services: {member: {loadBalancer: {serversTransport: acme, servers: [{url: '$member'}]}}}
  serversTransports: {acme: {rootCAs: ['$work/certs/ca.pem']}}
END
background traefik traefik --global.checkNewVersion=false --entryPoints.web.address="127.0.0.1:${ports[2]}" \
  --providers.file.filename="$work/routes.yaml"
export ETCDCTL_ENDPOINTS=http://127.0.0.1:${ports[2]}
eventually says 0 '"health":"true"' curl -s "$ETCDCTL_ENDPOINTS/health"
says 0 OK etcdctl put /a 2
says 0 '"value":"Mg=="' curl -s "$ETCDCTL_ENDPOINTS/v3/kv/range" -d '{"key":"L2E="}'

# A watch streams through the gateway over HTTP/2.
background watch curl -sN --http2 --cacert certs/ca.pem "$member/v3/watch" -d '{"create_request":{"key":"L2E="}}'
logs watch '"created":true'
says 0 OK etcdctl put /a 3
logs watch '"value":"Mw=="'

for version in 1.1 2; do
  says 0 "$version 200" curl -s "--http$version" --cacert certs/ca.pem -o /dev/null -w '%{http_version} %{http_code}' \
    "$member/metrics"
done

if [ -n "$(ip -6 address show dev lo)" ]; then
  has /a 3 --endpoints "https://[::1]:${ports[0]}" --cacert certs/ca.pem
  : <"/dev/tcp/::1/${ports[1]}"
fi
