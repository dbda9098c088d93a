#!/usr/bin/env bash
# tier: integration
# needs: none
# A denied request names its user and its key, in the client and in the log, while etcd's message stays as it is.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
cd "$work"

permissions() {
  configsync auth user add root --new-password rootpw
  configsync auth user give-role root root
  configsync auth user add ada --new-password adapw
  configsync auth role add ada
  configsync auth role grant ada readwrite /ada/ --prefix
  configsync auth user give-role ada ada
  configsync auth enable
} >/dev/null

denials() {
  local user=(--user ada:adapw) denied="user 'ada' has no permission to"
  says 1 "$denied read the key '/bob/a'" configsync get /bob/a "${user[@]}"
  says 1 "$denied read the prefix '/bob/'" configsync get --prefix /bob/ "${user[@]}"
  says 1 "$denied write the key '/bob/a'" configsync put /bob/a 1 "${user[@]}"
  says 1 "$denied delete the key '/bob/a'" configsync del /bob/a "${user[@]}"
  says 1 "$denied watch the key '/bob/a'" configsync watch /bob/a "${user[@]}"
}

configsync cert ca acme >/dev/null
configsync cert issue default --member --hosts 127.0.0.1 >/dev/null
configsync cert issue eve >/dev/null
openssl req -new -key eve.key -subj /CN=ada | openssl x509 -req -CA ca.pem -CAkey ca.key -out cn.pem 2>/dev/null
secure=https://127.0.0.1:${ports[2]}
member() {
  serve_plain --bcrypt-cost 4 --listen-client-urls "$CONFIGSYNC_ENDPOINTS,$secure" \
    --cert-file default.pem --key-file default.key --trusted-ca-file ca.pem --client-cert-auth "$@"
}
as() { configsync "${@:2}" --endpoints "$secure" --cacert ca.pem --cert "$1" --key eve.key; }

member
permissions
denials
says 1 "user 'ada' has no permission to write the key '/bob/b'" \
  configsync txn --user ada:adapw <<<$'\nput /ada/a 1\nput /bob/b 1\n\n'
says 1 "user 'ada' has no permission for this UserList request" configsync auth user list --user ada:adapw
logs server "user 'ada' has no permission to write the key '/bob/a'"
same "$(etcdctl --user ada:adapw get /bob/a 2>&1 | tail -n 1 || true)" 'Error: etcdserver: permission denied'

# A CN names no user unless the members are told so.
for command in get watch; do
  says 1 "to use its CN 'ada' as etcd does, start the members with --client-cert-user cn" as cn.pem "$command" /ada/a
done
logs server '--client-cert-user cn'
says 1 "user 'spiffe://acme/user/eve', which does not exist" as eve.pem get /ada/a
stop server
CONFIGSYNC_USER=root:rootpw member --client-cert-user cn
as cn.pem put /ada/a 1 >/dev/null
says 1 "user 'ada' has no permission to watch the key '/bob/a'" as cn.pem watch /bob/a
stop server

# etcd explains nothing, so the client does.
etcd=$project/.build-etcd/newest/usr/bin/etcd
if [ -x "$etcd" ]; then
  rm -r data
  OTHER_ETCD=$etcd serve_etcd --bcrypt-cost 4
  permissions
  denials
fi
