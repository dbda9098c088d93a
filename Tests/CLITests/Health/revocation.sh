#!/usr/bin/env bash
# tier: slow
# needs: none
# Revoking an intermediate CA closes its connections and resumable sessions, although the CA file is corrupt at that time.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
echo 'size: 1' >app.yaml && commit
mkdir "$work/certs" && cd "$work/certs"
issue() { # NAME FLAG...
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj "/CN=$1" -days 90 -keyout "$1.key" -out "$1.pem" \
    "${@:2}" 2>/dev/null
}
leaf() { issue "$1" -CA "$2.pem" -CAkey "$2.key" -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1; } # NAME CA
issue ca && issue branch -CA ca.pem -CAkey ca.key -days 5 && issue retiring
"$project/Tests/CLITests/backdate.sh" retiring retiring 5
leaf member ca && leaf ada ca && leaf app branch
cat ca.pem retiring.pem >trusted.pem && cp ca.pem run-ca.pem && cat branch.pem >>app.pem
: >index && printf '[ca]\ndefault_ca=d\n[d]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=9\n' >ca.cnf
as_ca() { openssl ca -config ca.cnf -cert ca.pem -keyfile ca.key "$@" 2>/dev/null; }
as_ca -gencrl -out crl.pem

export CONFIGSYNC_ENDPOINTS=https://127.0.0.1:${ports[0]} CONFIGSYNC_CACERT=ca.pem CONFIGSYNC_CERT=ada.pem CONFIGSYNC_KEY=ada.key
serve_plain --cert-file member.pem --key-file member.key --trusted-ca-file trusted.pem --client-crl-file crl.pem \
  --listen-metrics-urls "http://127.0.0.1:${ports[2]}" --listen-console "https://127.0.0.1:${ports[4]}"
background run "$program" run --repo "$work/repository" --cacert run-ca.pem --listen-metrics "127.0.0.1:${ports[3]}"
background watch "$program" watch /app/size --cert app.pem --key app.key
metric() { curl -sf --noproxy '*' "http://127.0.0.1:$1/metrics" | grep -F "$2"; } # PORT TEXT
request() { # PORT FLAG...
  printf 'GET /version HTTP/1.1\r\nHost: 127.0.0.1:%s\r\nConnection: close\r\n\r\n' "$1" |
    openssl s_client -ign_eof -connect "127.0.0.1:$1" -CAfile ca.pem "${@:2}" 2>&1 || true
}
is_served() { [[ $(request "$@") = *HTTP/1.1\ [1-5]* ]]; }
is_refused() { ! is_served "$@"; }
is_resumed() { [[ $(request "$@") = *Reused,*HTTP/1.1\ [1-5]* ]]; }

# A resumed session carries no intermediate CA, and must work all the same.
for port in "${ports[0]}" "${ports[4]}"; do
  eventually is_served "$port" -cert app.pem -key app.key -cert_chain branch.pem -sess_out "$port.session"
  eventually is_resumed "$port" -sess_in "$port.session"
done
eventually says 2 'requires a client certificate' configsync get /app/size --cert '' --key ''
logs server 'the client presented no certificate'
says 0 '' is_refused "${ports[0]}" -cert ada.pem -key ada.key -tls1_2 -cipher ECDHE-ECDSA-AES128-SHA
logs server 'no cipher suite in common'
watch_sees() { configsync put /app/size "$1" && grep -q "$1" "$work/watch.log"; }
eventually watch_sees before
eventually says 1 "CA 'CN=retiring' expires on" configsync check
eventually metric "${ports[2]}" 'configsync_tls_ca_end_seconds{for="clients"}'
eventually metric "${ports[3]}" 'configsync_tls_files_refused{for="cluster"} 0'

as_ca -revoke branch.pem && as_ca -gencrl -out next.pem && mv next.pem crl.pem
truncate -s -100 trusted.pem && : >run-ca.pem
logs server 'closed a connection whose certificate is no longer valid'
eventually metric "${ports[2]}" 'configsync_tls_files_refused{for="clients"} 1'
eventually metric "${ports[2]}" 'configsync_tls_files_refused{for="console"} 1'
eventually metric "${ports[3]}" 'configsync_tls_files_refused{for="cluster"} 1'
logs server "'trusted.pem' has 1 corrupt PEM block"
logs run "'run-ca.pem' contains no PEM certificate"
logs server 'a CA certificate expires soon'
for port in "${ports[0]}" "${ports[4]}"; do
  says 0 '' is_refused "$port" -cert app.pem -key app.key -cert_chain branch.pem -sess_in "$port.session"
  eventually is_served "$port" -cert ada.pem -key ada.key
done
eventually grep -E "refused a certificate.*the CA 'CN=branch' is revoked" "$work/server.log"
eventually says 2 "refused this client's certificate" configsync get /app/size --cert app.pem --key app.key
eventually configsync put /app/size afterwards
says 1 '' grep afterwards "$work/watch.log"
