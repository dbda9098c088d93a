#!/usr/bin/env bash
# Copies the backups and the keys of a release out of its namespace, and restores a backup. It needs only kubectl.
set -euo pipefail
umask 077

usage() {
  cat >&2 <<'END'
usage: backups.sh [-n NAMESPACE] [--context CONTEXT] [--name STATEFULSET] [--force] COMMAND

  copy DIRECTORY     copy the snapshots that the directory lacks from the backup claim
  save-keys FILE     save the master key, the CAs and your own Secrets that the release mounts, for 'kubectl create -f FILE'
  restore SNAPSHOT   restore every member. First set startFromSnapshot.enabled and a new initialClusterToken

  --force            restore even a snapshot that appears to be another cluster's
END
  exit 2
}

fail() { echo "backups.sh: $*" >&2 && exit 1; }
kube() { kubectl ${options[@]+"${options[@]}"} "$@"; }
field() { kube get "$1" --ignore-not-found -o "jsonpath={$2}"; } # OBJECT PATH

await() { # SUBJECT COMMAND...
  local end=$((SECONDS + patience))
  until "${@:2}" >/dev/null 2>&1; do
    ((SECONDS < end)) || fail "timed out waiting for $1"
    sleep 1
  done
}

# Only the backup job mounts the claim, so this starts a pod like that job's, which waits instead of saving.
copy() { # DIRECTORY
  local reader=$name-copy-$RANDOM files file
  local containers=/spec/template/spec/containers/0
  local patch='[{"op": "replace", "path": "'$containers'/args", "value": ["trap exit TERM; sleep 3600 & wait"]},
    {"op": "add", "path": "/spec/ttlSecondsAfterFinished", "value": 0}, {"op": "add", "path": "/metadata/ownerReferences", "value": []}]'
  mkdir -p "$1"
  kube create job "$reader" --from "cronjob/$name-backup" --dry-run=client -o json \
    | kube patch --local -f - --type json -p "$patch" -o json | kube create -f - >/dev/null
  # shellcheck disable=SC2064 # The name is local.
  trap "kube delete job $reader --wait=false >/dev/null" EXIT
  in_reader() { kube exec "job/$reader" -c backup -- "$@"; }
  await "a pod of job/$reader" in_reader true
  files=$(in_reader find /snapshots -maxdepth 1 -name '*.snapshot' -printf '%f\n' | sort)
  [ -n "$files" ] || fail "the claim has no snapshot yet. Save one: kubectl create job first-backup --from cronjob/$name-backup"
  for file in $files; do
    [ ! -e "$1/$file" ] || continue
    in_reader cat "/snapshots/$file" >"$1/$file.part"
    # A broken connection can end `kubectl exec` early without an error.
    [ "$(cksum <"$1/$file.part")" = "$(in_reader cksum "/snapshots/$file" | cut -d ' ' -f 1,2)" ] || fail "the copy of $file is incomplete"
    mv "$1/$file.part" "$1/$file"
    echo "copied $1/$file"
  done
  echo "the latest snapshot is $1/$file"
}

save_keys() { # FILE
  local secret content mounted names=()
  # shellcheck disable=SC2016 # These are variables of the template.
  local template='---
{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "{{.metadata.name}}"}, "type": "{{.type}}", "data": {
{{- $comma := ""}}{{range $key, $value := .data}}{{$comma}}"{{$key}}": "{{$value}}"{{$comma = ", "}}{{end}}}}
'
  mounted=$(kube get "statefulset/$name" "deployment/$name-"{run,relay,sink} --ignore-not-found \
    -o 'go-template={{define "all"}}{{range .spec.template.spec.volumes}}{{with .secret}}{{println .secretName}}{{end}}{{end}}{{end}}
      {{- if .items}}{{range .items}}{{template "all" .}}{{end}}{{else}}{{template "all" .}}{{end}}' | sort -u)
  # The chart renders the first two, and its Job issues the others again if it has the clients' CA.
  local derived=" $name-run $name-console-sources "
  for secret in "$name-client-ca" "$name-peer-ca"; do
    [ -z "$(field "secret/$secret" .metadata.name)" ] || names+=("$secret")
  done
  if ((${#names[@]})); then derived+=$(printf '%s ' "$name-"{peer,client,root,reconciler,relay,sink}); fi
  for secret in $mounted; do
    [[ $derived = *" $secret "* ]] || names+=("$secret")
  done
  ((${#names[@]})) || fail "the release has no CA of the chart and no keys"
  content=$(for secret in "${names[@]}"; do kube get "secret/$secret" -o "go-template=$template" || exit; done)
  # The file may have the only copy of an earlier master key.
  if [ -e "$1" ] && [ "$(cat "$1")" != "$content" ]; then fail "$1 has other keys: choose another file"; fi
  echo "$content" >"$1"
  echo "saved ${names[*]} in $1. Keep it apart from the snapshots"
}

step() { kube exec -i "$1" -c restore -- bash /etc/configsync/restore/restore.sh "${@:2}"; } # POD STEP [FLAG]
is_waiting() { kube exec "$1" -c restore -- test -e /tmp/flags; }
is_restored() { [ "$(field "pod/$1" '.status.initContainerStatuses[?(@.name=="restore")].state.terminated.exitCode')" = 0 ]; }
is_observed() { [ "$(field "statefulset/$name" .status.observedGeneration)" = "$(field "statefulset/$name" .metadata.generation)" ]; }
is_current() {
  [ "$(field "pod/$1" .metadata.labels.controller-revision-hash)" = "$(field "statefulset/$name" .status.updateRevision)" ]
}
token() { field "$1" "$2"'.containers[?(@.name=="member")].args[*]' | tr ' ' '\n' | grep -e --initial-cluster-token=; } # OBJECT POD-SPEC
serves_token() {
  [ "$(field "pod/$1" '.status.conditions[?(@.type=="Ready")].status')" = True ] \
    && [ "$(token "pod/$1" .spec)" = "$(token "statefulset/$name" .spec.template.spec)" ]
}
has_settled() { is_current "$1" && { is_waiting "$1" || is_restored "$1"; }; }

restore() { # SNAPSHOT
  local n pod pods=() waiting=() count
  [ -s "$1" ] || fail "$1 is missing or empty"
  [ -n "$(field "statefulset/$name" '.spec.template.spec.volumes[?(@.name=="restore")].name')" ] \
    || fail "first upgrade the release with 'startFromSnapshot: {enabled: true}' and a new initialClusterToken"
  await 'the StatefulSet' is_observed
  count=$(field "statefulset/$name" .spec.replicas)
  for ((n = 0; n < count; n++)); do pods+=("$name-$n"); done

  for pod in "${pods[@]}"; do
    ! serves_token "$pod" \
      || fail "$pod already serves with this token. To restore again, set a new initialClusterToken. Otherwise, disable startFromSnapshot"
  done

  # The backup job puts its namespace in each file's name.
  local origin=''
  if [[ $1 =~ -backup-[0-9T.]+Z\.([a-z0-9-]+)\.snapshot$ ]]; then origin=${BASH_REMATCH[1]}; fi
  [ "$origin" != "$(field "statefulset/$name" .metadata.namespace)" ] || origin=''
  [ -z "$force" ] || origin=--force

  # The rolling update stops only the last member, so the cluster keeps its quorum until that one has checked the snapshot.
  # All members must have stopped before the new cluster starts.
  for ((n = count - 1; n >= 0; n--)); do
    pod=${pods[n]}
    is_current "$pod" || kube delete pod "$pod" --ignore-not-found --wait=false >/dev/null
    await "the container 'restore' of $pod" has_settled "$pod"
    if is_restored "$pod"; then
      echo "$pod was already restored with this token, and needs the same snapshot as the others"
      continue
    fi
    waiting+=("$pod")
    step "$pod" load ${origin:+"$origin"} <"$1" || fail "$pod can't restore $1, and no data was changed. Try another snapshot." \
      "To cancel, disable startFromSnapshot, and then run: kubectl delete pod ${waiting[*]}"
    echo "$pod has the snapshot"
    # One check is enough, and a later one that failed would leave the cluster without a quorum.
    origin=--force
  done
  ((${#waiting[@]})) || fail "nothing was restored: set a new initialClusterToken"
  for pod in "${waiting[@]}"; do
    # The container ends with this step, which may cut off its exit code.
    step "$pod" start </dev/null || true
    await "$pod to start" is_restored "$pod"
  done
  cat <<END
The members are starting. Any old data stays in member.before-* on their claims, until you delete it. Next:
  1. Disable startFromSnapshot, and keep the new initialClusterToken.
  2. Run 'configsync check', and repeat the lockouts and manual permissions that the snapshot lacks.
  3. Run 'configsync plan' in a clone, and then 'configsync resume --reason TEXT'. Until then, relays admit no new pods.
END
}

name=configsync options=() words=() force='' patience=${PATIENCE:-600}
while (($#)); do
  case $1 in
    -n | --namespace | --context | --name)
      (($# > 1)) || usage
      if [ "$1" = --name ]; then name=$2; else options+=("$1" "$2"); fi
      shift
      ;;
    --force) force=true ;;
    -*) usage ;;
    *) words+=("$1") ;;
  esac
  shift
done
((${#words[@]} == 2)) || usage
set -- "${words[@]}"
case $1 in copy | save-keys | restore) ;; *) usage ;; esac
kube get "statefulset/$name" >/dev/null \
  || fail "the release must be installed: name its StatefulSet with --name, and its namespace with -n"
"${1/-/_}" "$2"
