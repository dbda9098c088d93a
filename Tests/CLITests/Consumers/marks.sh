# shellcheck shell=bash
# Steps of the scenarios in which type marks are written, restored and protected, with authentication enabled.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

as() { CONFIGSYNC_USER=$1:secret configsync "${@:2}"; }
reconcile() { as ci apply --secret-key "$key" --allow-unencrypted-secrets "$@"; }
marks() { configsync get --prefix .type: | sed 's/^.type://' | paste -sd,; }
has_marks() { prints_exactly "$1" marks; }
lines_with() { configsync "${@:2}" | sed -n "/$1/p"; } # PATTERN ARGUMENT...
types_for() { as "$1" get --prefix /shop/api/ -o json | jq -r '.types | join(" ")'; }
init_roles() { configsync auth init --source acme --prefix /shop/ --admin root --reconciler ci "$@" >/dev/null; }

# The roles are those of an earlier release, which knew no marks.
check_upgrade() {
  printf 'prefix: /shop\nnulls: keep\n' >>configsync.yaml
  printf 'codes: {0: ok}\ndebug:\nport: 80\nversion: "1.10"\n' >api.yaml
  echo 'id: "7"' >hr.yaml
  seal api.yaml pin 1234 --type integer
  commit
  for user in root ci api; do configsync auth user add "$user" --new-password secret; done
  init_roles --reader api=/shop/api/
  configsync auth role revoke reconciler-acme --prefix .type:/shop/
  configsync auth role revoke reader-/shop/api/ --prefix .type:/shop/api/
  configsync auth enable
  export CONFIGSYNC_USER=root:secret ETCDCTL_USER=root:secret
  says 0 "lacks readwrite on the prefix '.type:/shop/'" reconcile
  has /shop/api/version 1.10
  says 0 "lacks readwrite on the prefix '.type:/shop/'" configsync status
  says 0 'types are guessed' as api get /shop/api/version -o json

  # Reading the marks is not enough, either.
  configsync auth role grant reconciler-acme read --prefix .type:/shop/
  sed -i 's/7/8/' hr.yaml
  commit
  says 0 "lacks readwrite on the prefix '.type:/shop/'" reconcile
  has /shop/hr/id 8

  local written
  written=$(revision_of /shop/api/version)
  init_roles
  says 0 '0 applied' reconcile
  has_marks '/shop/api/codes/ = map,/shop/api/debug = null,/shop/api/pin = number,/shop/api/version = string,/shop/hr/id = string'
  same "$(revision_of /shop/api/version)" "$written"
  same "$(configsync status -o json | jq '.sources[0].missingGrant')" null
  same "$(types_for api)" 'string null number number string'
  says 0 'version: "1.10"' as api get --prefix /shop/api/ -o yaml
  says 1 'permission denied' env ETCDCTL_USER=api:secret etcdctl get --prefix .type:/shop/
  prints_nothing lines_with '^.type:' get --prefix '' --keys-only
}

check_type_change() {
  sed -i 's/^port: 80/port: "80"/; /^pin:/d' api.yaml
  seal api.yaml pin 1234
  commit
  says 1 '~ /shop/api/port: 80 → "80" (number → string)' configsync diff HEAD~..HEAD
  says 1 '0 added, 2 changed' as ci plan --secret-key "$key" --allow-unencrypted-secrets --out "$work/plan"
  says 0 '1 applied' reconcile "$work/plan"
  local revision
  revision=$(revision_of .type:/shop/api/port)
  same "$(revision_of /shop/api/port) $(revision_of /shop/api/pin)" "$revision $revision"
  same "$(configsync show "$revision" | grep -c '(number → string)$')" 2
  prints_nothing lines_with .type: show "$revision"
  same "$(types_for api)" 'string null string string string'
  git revert --no-edit HEAD >/dev/null
  says 0 '1 applied' reconcile
  same "$(types_for api)" 'string null number number string'
}

# The store takes 128 operations in a transaction.
check_large_commit() {
  for number in $(seq 100); do echo "k$number: '$number'"; done >many.yaml
  seal many.yaml token secret
  commit
  says 0 '1 applied' reconcile
  same "$(configsync get --prefix /shop/many/ -o json | jq -c '[.types[]] | [length, unique]')" '[101,["string"]]'
  (($(revision_of .type:/shop/many/k1) < $(revision_of /shop/many/k1)))
  git rm -q many.yaml
  commit
  says 0 '1 applied' reconcile
}

check_drift_and_removal() {
  local all
  all=$(marks)
  background daemon "$program" run --repo . --user ci:secret --secret-key "$key" --allow-unencrypted-secrets --interval 1h
  eventually configsync sync
  etcdctl del .type:/shop/api/version
  etcdctl put .type:/shop/api/port string
  eventually has_marks "$all"
  ends daemon 0 TERM
  configsync source remove acme --yes --reason 'Moved away.'
  has_marks ''
}

check_marks() {
  check_upgrade
  check_type_change
  check_large_commit
  check_drift_and_removal
}
