#!/usr/bin/env bash
# tier: slow
# needs: helm namespaces python:kubernetes
# With certificates of their own, the pods of the chart work as processes in a network of their own: members, reconciler, relays, backup, restore.
[ -n "${HAS_NETWORK:-}" ] || HAS_NETWORK=1 exec unshare -rnm bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
chart=$project/Packaging/helm/configsync
python=$(python_of kubernetes)
pod=("$python" "$project/Tests/CLITests/Install/pod.py" "$work/all.yaml")
echo 'replicas: 3' >api.yaml && commit
cd "$work"
mkdir bin && ln -s "$program" bin/configsync
PATH=$work/bin:$PATH

render() {
  helm template store "$chart" -n acme --set auth.insecure=true "$@" \
    --set auth.client.existingSecret=client,auth.root.existingSecret=root,auth.reconciler.existingSecret=reconciler \
    --set auth.relay.existingSecret=relay,auth.peer.existingSecret=peer | cat - secrets.yaml >all.yaml
  "${python%/*}/kubernetes-validate" --strict all.yaml
}
certify() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc "$@" 2>/dev/null; }
# Writes tls.crt and tls.key, and prints them as a Secret.
issue() { # NAME CA HOSTS
  certify -subj "/CN=$1" -keyout tls.key -out tls.crt -CA "$2.crt" -CAkey "$2.key" -addext basicConstraints=CA:FALSE -addext "subjectAltName=$3"
  printf -- '---\n{apiVersion: v1, kind: Secret, metadata: {name: %s}, data: {ca.crt: %s, tls.crt: %s, tls.key: %s}}\n' \
    "$1" "$(base64 -w0 "$2.crt")" "$(base64 -w0 tls.crt)" "$(base64 -w0 tls.key)"
}
for name in ca peers; do certify -subj /CN=$name -keyout $name.key -out $name.crt; done
pods='DNS:*.store-configsync-headless.acme.svc.cluster.local'
{
  issue peer peers "$pods"
  issue client ca "$pods,DNS:store-configsync.acme.svc"
  for name in root reconciler relay; do issue $name ca DNS:store-configsync-$name.acme.svc; done
} >secrets.yaml
in_member() { "${pod[@]}" StatefulSet store-configsync-0 - configsync "$@"; }
console_status() { # Sends a request as an Ingress controller does.
  curl -s --noproxy '*' -o /dev/null -w '%{http_code}' --cacert store-configsync-0/root/ca.crt "$@" \
    -H 'Host: config.example.com' -H 'X-Forwarded-For: 127.0.2.1' \
    https://store-configsync-0.store-configsync-headless.acme.svc.cluster.local:2385/console/v1/status
}
start_members() {
  for n in 0 1 2; do background m$n "${pod[@]}" StatefulSet store-configsync-$n 127.0.1.1$n; done
  for n in 0 1 2; do for probe in livez readyz; do eventually curl -f http://127.0.1.1$n:2381/$probe; done; done
}

ip link set lo up
for n in 0 1 2; do echo "127.0.1.1$n store-configsync-$n.store-configsync-headless.acme.svc.cluster.local"; done >hosts
printf '%s\n' '127.0.1.10 store-configsync.acme.svc' '127.0.1.30 store-configsync-relay.acme.svc' >>hosts
mount --bind hosts /etc/hosts
echo hook-secret >hook
render --set "run.config.sources[0].name=acme,run.config.sources[0].url=$work/repository" \
  --set-json 'run.config.webhooks={"listen": "0.0.0.0:9000", "hooks": [{"source": "acme", "forge": "gitlab", "secretFile": "'"$work"'/hook"}]}' \
  --set console.enabled=true,console.ingress.enabled=true,console.ingress.hostname=config.example.com \
  --set disasterRecovery.cronjob.snapshotHistoryLimit=2 --set 'relay.enabled=true,relay.prefixes={/api/}'
start_members
eventually says 0 403 console_status
eventually in_member auth init --source acme --prefix / --admin root --reconciler reconciler \
  --consumer relay=/api/ --consumer api=/api/
eventually in_member auth enable
says 2 certificate in_member get /a --cert '' --key ''
background run "${pod[@]}" Deployment run 127.0.1.20
eventually in_member get /api/replicas
for path in metrics readyz; do eventually curl -f http://127.0.1.20:2381/$path; done
eventually curl -f -d '{}' -H 'X-Gitlab-Token: hook-secret' http://127.0.1.20:9000/hooks/acme
eventually says 0 401 console_status
eventually says 0 200 console_status --cert store-configsync-0/root/tls.crt --key store-configsync-0/root/tls.key

# A relay is ready once its user has the role. It serves a service whose certificate the clients' CA has signed.
issue api ca DNS:api.invalid | sed 's/name: api/&-configsync/' >api.yaml
request() { curl -sS --fail-with-body --noproxy '*' "$@"; }
relay=store-configsync-relay.acme.svc certificate=(--cacert ca.crt --cert tls.crt --key tls.key)
background relay "${pod[@]}" Deployment relay 127.0.1.30
eventually says 22 'needs the role configsync-relay' request http://127.0.1.30:2381/readyz
in_member auth role add configsync-relay
in_member auth user give-role relay configsync-relay
for path in readyz livez metrics; do eventually request http://127.0.1.30:2381/$path; done
has /api/replicas 3 --endpoints https://$relay:2390 "${certificate[@]}"
says 0 replicas request "${certificate[@]}" https://$relay:2391/config/v1/api/
says 2 certificate configsync get /api/replicas --endpoints https://$relay:2390 --cacert ca.crt
eventually test -e relay/data/relay/replica
ends relay 0 TERM

# The sidecar lends that certificate to its pod.
{
  sed 's,/production/api/,/api/,; s,configsync.configsync.svc,store-configsync.acme.svc,' "$project/Packaging/relay-sidecar.yaml"
  cat api.yaml
} >sidecar.yaml
start_sidecar() {
  background sidecar "${pod[@]:0:2}" sidecar.yaml Deployment api 127.0.1.40
  for probe in readyz livez; do eventually request http://127.0.1.40:2392/$probe; done
  says 0 replicas request http://127.0.0.1:2391/config/v1/api/
}
start_sidecar
has /api/replicas 3 --endpoints http://127.0.0.1:2390
says 22 404 request http://127.0.1.40:2392/config/v1/api/
ends sidecar 0 TERM

for n in 1 2 3; do "${pod[@]}" CronJob backup -; done
backups=(store-configsync-backup/*)
same ${#backups[@]} 2

stop m2
rm -r store-configsync-2
background m2 "${pod[@]}" StatefulSet store-configsync-2 127.0.1.12
logs m2 'removed its previous ID'
logs m2 'promoted to a voting member'
eventually curl -f http://127.0.1.12:2381/readyz

for name in run m0 m1 m2; do stop $name; done
# After a restart without the cluster, the sidecar serves its saved replica.
start_sidecar
stop sidecar
render --set startFromSnapshot.enabled=true,startFromSnapshot.existingClaim=store-configsync-backup \
  --set "startFromSnapshot.snapshotFilename=${backups[1]#*/},initialClusterToken=restored"
says 1 'other data' "${pod[@]}" StatefulSet store-configsync-0 -
rm -r store-configsync-[012]
start_members
eventually says 0 3 in_member get /api/replicas
