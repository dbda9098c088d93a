# shellcheck shell=bash
# shellcheck disable=SC2154  # scenario.sh sets the variables.
# Workloads and a sink under a real control plane, in the namespace `acme`.
# shellcheck source=Tests/CLITests/Install/kube-cluster.sh
source "$project/Tests/CLITests/Install/kube-cluster.sh"

# Prints a workload that knows nothing of configsync. It reads the ConfigMap NAME-env, and logs $POOL. It crashes at once if
# that is 0, and after 12 seconds if it is 1. With 2, it never becomes ready.
manifest() { # NAME [KIND]
  cat <<END
apiVersion: apps/v1
kind: ${2:-Deployment}
metadata: {name: $1}
spec:
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: app
          image: app:current
          envFrom: [{configMapRef: {name: $1-env}}]
          readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1, timeoutSeconds: 20}
          resources: {requests: {cpu: 1m, memory: 16Mi}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          command: [python3, -uSc]
          args:
            - |
              import os, signal, socket, time
              print("pool", pool := int(os.environ["POOL"]))
              if pool == 0: time.sleep(3); os._exit(1)
              if pool == 1: signal.alarm(12)
              if pool == 2: signal.pause()
              server = socket.create_server(("", 8080))
              while True:
                  with server.accept()[0] as client: client.recv(999); client.send(b"HTTP/1.0 200 OK\r\n\r\n")
END
}
deploy() { manifest "$@" | kubectl apply -f - >/dev/null; }

start_lab() {
  create_network
  # shellcheck disable=SC2119  # The API server gets an etcd.
  start_control_plane >/dev/null
  serve
  mkdir repository/production
  (cd repository && commit)
  background run "$program" run --repo repository --source acme --interval 500ms --secret-key "$key"
}

# Takes the chart's value `sinks` from standard input, and gives the sink only the chart's Role.
configure_sinks() {
  cat >values.yaml
  helm template configsync "$chart" -n acme -f values.yaml -s templates/sink-rbac.yaml --set auth.insecure=true \
    --set=auth.{peer,client,root,reconciler,sink}.existingSecret=unused | kubectl apply -f - >/dev/null
  issue_token
  printf '%s\n' 'apiVersion: configsync/v1' \
    'kubernetes: {server: "https://10.77.0.1:6443", caFile: pki/apiserver.crt, tokenFile: token}' | cat - values.yaml >sinks.yaml
}
issue_token() { kubectl create token configsync-sink >token.next && mv token.next token; }
start_sink() { background sink "$program" sink --config sinks.yaml --repair-interval "${REPAIR:-1s}" --record-ttl 5s --listen-metrics 127.0.0.1:2384; }
restart_sink() { ends sink 0 TERM && start_sink; }

ship() { (cd repository && commit); }
set_pool() { echo "pool: $1" >repository/production/api.yaml && ship; }
# shellcheck disable=SC2120  # The arguments are optional.
delivered() { (cd repository && rollout "${1:-/production/}" "${@:2}"); }
# A rejection of an earlier commit, or for an earlier reason, may still be on record.
# shellcheck disable=SC2120  # The arguments are optional.
recovered() { retry delivered "$@"; }
reports() { retry says 1 "$1" configsync status -o json; }
generation() { field "$1" .metadata.generation; }
versions() { kubectl get "$@" -o json | jq -r '(.items // [.])[].metadata | "\(.name) \(.resourceVersion)"'; }
requests() { curl -fs 127.0.0.1:2384/metrics | awk '$1 == "configsync_sink_requests_total" { print $2 }'; }
passed() { echo "ok: $* ($SECONDS s)"; }
