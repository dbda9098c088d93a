#!/usr/bin/env bash
# tier: integration
# needs: none
# A member with --initial-admin serves nobody else until permissions are enabled.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"

cd "$work"
says 0 '' configsync cert ca acme --dir certs
says 0 '' configsync cert issue host --member --hosts 127.0.0.1 --dir certs
for name in admin api; do says 0 '' configsync cert issue $name --dir certs; done
export CONFIGSYNC_ENDPOINTS=https://127.0.0.1:${ports[0]} CONFIGSYNC_CACERT=certs/ca.pem
export CONFIGSYNC_CERT=certs/admin.pem CONFIGSYNC_KEY=certs/admin.key
user=spiffe://acme/user
as_api() { CONFIGSYNC_CERT=certs/api.pem CONFIGSYNC_KEY=certs/api.key "$@"; }
call() { curl -sm 30 --cacert certs/ca.pem --cert certs/api.pem --key certs/api.key "$CONFIGSYNC_ENDPOINTS/v3/$1" -d "$2"; }

serve_plain --cert-file certs/host.pem --key-file certs/host.key --trusted-ca-file certs/ca.pem --initial-admin "$user/admin"
says 0 '' configsync put /api/size 1
says 2 'only its administrator' as_api configsync get /api/size --serializable
says 2 'only its administrator' as_api configsync put /api/size 2
says 0 'no leader' call watch '{"create_request": {"key": "AA==", "range_end": "AA=="}}'
says 0 'no leader' call maintenance/snapshot '{}'
says 0 'no leader' call auth/user/add '{"name": "root", "password": "mine"}'

says 0 '' configsync auth init --source acme --admin "$user/admin" --reader "$user/api=/api/"
# This is how 'bootstrap finish' restores a lockout.
says 0 '' configsync auth role add "configsync:locked:$user/api"
says 0 enabled configsync auth enable
says 1 'locked out' as_api configsync get /api/size
says 0 '' configsync auth user unlock "$user/api"
as_api has /api/size 1
