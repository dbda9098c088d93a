#!/usr/bin/env bash
# tier: integration
# needs: none
# The certificates of a member, a reconciler and a consumer are a problem from 14 days before they expire.
# shellcheck source=Tests/CLITests/Health/health.sh
source "${0%/*}/health.sh"
certs=$work/certs
issue() { # DAYS NAME [FLAG...]
  rm -f "$certs/$2".{pem,key} && configsync cert issue "${@:2}" --dir "$certs"
  "$project/Tests/CLITests/backdate.sh" "$certs/$2" "$certs/ca" "$1"
}
issue_all() { issue "$1" default --member --hosts 127.0.0.1 && issue "$1" run && issue "$1" web; } # DAYS
configsync cert ca acme --dir "$certs"
issue_all 13
export CONFIGSYNC_ENDPOINTS=https://127.0.0.1:${ports[0]} CONFIGSYNC_CACERT=$certs/ca.pem

echo 'size: 1' >app.yaml && commit
serve_monitored --cert-file "$certs/default.pem" --key-file "$certs/default.key"
background run "$program" run --repo . --cert "$certs/run.pem" --key "$certs/run.key"
background web "$program" render --prefix /app --instance web-1 --out "$work/app.env" --cert "$certs/web.pem" --key "$certs/web.key"
eventually all_report {consumer,member,reconciler}_certificate_expiring
says 1 'the certificate of consumer web-1 expires on' configsync status
for process in server run web; do logs $process 'a certificate expires soon'; done

issue_all 15
eventually all_report
