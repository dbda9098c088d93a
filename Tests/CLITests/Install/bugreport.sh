#!/usr/bin/env bash
# tier: integration
# needs: none
# A report has every part and no secret, over TLS, and is also written without a cluster.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
configsync cert ca acme --dir . && configsync cert issue default --member --hosts 127.0.0.1 --dir .
export CONFIGSYNC_ENDPOINTS=https://127.0.0.1:${ports[0]} CONFIGSYNC_CACERT=ca.pem
export CONFIGSYNC_CERT=default.pem CONFIGSYNC_KEY=default.key
serve_plain --cert-file default.pem --key-file default.key --trusted-ca-file ca.pem
configsync put /a canary-value
printf 'CONFIGSYNC_NAME=a\r\nCONFIGSYNC_PASSWORD="canary-password"\r\n' >member.env
echo 'tried canary-password at https://ada:canary@example.com/canary' >other.log

CONFIGSYNC_FORGE_TOKEN=canary says 0 "missing  log-3-none" configsync bugreport a.tar.gz --settings member.env \
  --settings "$key" --log "$work/server.log" --log other.log --log none
same "$(stat -c %a a.tar.gz)" 600
tar -xzf a.tar.gz
for text in 'state format' CONFIGSYNC_NAME=a 'member started' 'etcd_server_has_leader 1' 'default voter' 'revision  2'; do
  grep -rq "$text" configsync-report
done
says 1 '' grep -rE 'canary|SECRET-KEY' configsync-report
says 2 'already exists' configsync bugreport a.tar.gz

stop server
says 0 'missing  members.txt' configsync bugreport --log "$work/server.log"
