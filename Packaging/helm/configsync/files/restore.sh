#!/usr/bin/env bash
# Runs in a member's init container. `backups.sh restore` calls the steps `load` and `start` with `kubectl exec`.
#
#   restore.sh wait FLAG...   waits until the volume has been restored for these flags of the member
#   restore.sh load [ORIGIN]  restores the snapshot on standard input beside the member's data, unless it is another cluster's.
#                             ORIGIN is the namespace that saved it, if that is not the release's
#   restore.sh load --force   restores it even then
#   restore.sh start          moves the member's data aside, and lets the member start with the restored data
set -euo pipefail
cd /var/lib/configsync

fail() { echo "$*" >&2 && exit 1; }
quietly() { local output && { output=$("$@" 2>&1) || fail "$output"; }; }

# Starts a temporary member on loopback with the snapshot and the release's master keys. It trusts a temporary CA, because
# the snapshot may have permissions. RELEASE_SOURCES has the names of the release's sources, one on each line.
check_origin() ( # ORIGIN
  local dir=$PWD/check url=https://127.0.0.1:13379 name output sources
  local member=(--name check --data-dir "$dir/data" --initial-advertise-peer-urls http://127.0.0.1:13380 --initial-cluster-token check)
  # The members' other settings could start a reconciler or more listeners.
  for name in "${!CONFIGSYNC_@}"; do [ "$name" = CONFIGSYNC_ENCRYPTION_CONFIG ] || unset "$name"; done
  rm -rf "$dir"
  mkdir "$dir"
  trap 'kill -KILL $(jobs -p) 2>/dev/null || true; wait 2>/dev/null; rm -rf /var/lib/configsync/check' EXIT
  quietly configsync snapshot restore snapshot.part "${member[@]}"
  quietly configsync cert ca check --dir "$dir"
  quietly configsync cert issue check --member --hosts 127.0.0.1 --dir "$dir"
  quietly configsync cert issue root --dir "$dir"
  configsync server "${member[@]}" --listen-client-urls $url --listen-peer-urls http://127.0.0.1:13380 --client-cert-user cn \
    --cert-file "$dir/check.pem" --key-file "$dir/check.key" --trusted-ca-file "$dir/ca.pem" >"$dir/log" 2>&1 &
  export CONFIGSYNC_ENDPOINTS=$url CONFIGSYNC_CACERT=$dir/ca.pem CONFIGSYNC_CERT=$dir/root.pem CONFIGSYNC_KEY=$dir/root.key
  local end=$((SECONDS + 600))
  until output=$(configsync auth status 2>&1); do
    if ! kill -0 $! 2>/dev/null || ((SECONDS > end)); then fail "the snapshot can't be checked: $output"$'\n'"$(tail -n 3 "$dir/log")"; fi
    sleep 0.5
  done

  # A snapshot without a data key has no secrets, so any master key will do.
  output=$(configsync secret master status -o json 2>/dev/null) || [[ $output =~ \"generation\"\ *:\ *0, ]] \
    || fail "$(configsync secret master status 2>&1)"$'\n'"the release's master key can't decrypt this snapshot." \
      "It is another cluster's, or the release lacks its key. To restore it anyway, add --force"
  if [[ -n $1 && $output =~ \"generation\"\ *:\ *0, ]]; then
    fail "the snapshot was saved in the namespace '$1', and has no secrets that could prove it to be this release's." \
      "To restore it anyway, add --force"
  fi
  sources=$(configsync source list | cut -d ' ' -f 1)
  if [ -n "$sources" ] && [ -n "${RELEASE_SOURCES:-}" ] && ! grep -qxF -- "$RELEASE_SOURCES" <<<"$sources"; then
    fail "the snapshot is another cluster's: its sources are ${sources//$'\n'/, }, but the release's are ${RELEASE_SOURCES//$'\n'/, }." \
      "To restore it anyway, add --force"
  fi
)

case $1 in
  wait)
    trap 'exit 143' TERM
    shift
    grep -sqxF -- "$*" restored-by && exit
    printf '%s\0' "$@" >/tmp/flags.next
    mv /tmp/flags.next /tmp/flags
    echo "waiting for a snapshot: run 'backups.sh restore SNAPSHOT'. If the cluster is running, disable startFromSnapshot instead, and then delete this pod"
    until grep -sqxF -- "$*" restored-by; do sleep 1; done
    ;;
  load)
    mapfile -d '' flags </tmp/flags
    trap 'rm -f snapshot.part' EXIT
    rm -rf restored restored.part
    cat >snapshot.part
    if [ "${2:-}" != --force ]; then check_origin "${2:-}"; fi
    quietly configsync snapshot restore snapshot.part "${flags[@]/#--data-dir=*/--data-dir=restored.part}"
    mv restored.part restored
    ;;
  start)
    mapfile -d '' flags </tmp/flags
    [ -d restored ]
    if [ -d member ]; then mv member "member.before-$(date -u +%Y%m%dT%H%M%SZ)"; fi
    mv restored member
    sync .
    echo "${flags[*]}" >restored-by
    sync restored-by .
    ;;
esac
