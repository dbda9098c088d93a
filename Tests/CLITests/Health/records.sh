#!/usr/bin/env bash
# tier: integration
# needs: none
# Commands and a running reconciler transfer about as much after 400 commits as after 40.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
sent() { curl -s "$CONFIGSYNC_ENDPOINTS/metrics" | awk '$1 == "etcd_network_client_grpc_sent_bytes_total" { printf "%d\n", $2 }'; }
grow() { # FIRST LAST
  for n in $(seq "$1" "$2"); do echo "size: $n" >app.yaml && commit; done
  configsync apply --repo . --history full >/dev/null
}
cost() { # COMMAND...
  local before
  before=$(sent)
  "$@" >/dev/null 2>&1
  echo $(($(sent) - before))
}
drift() { configsync put /app/size 0 && eventually has /app/size "$1"; }
costs() { # LAST
  cost configsync status
  cost configsync log -n 3
  cost configsync blame /app/size
  cost configsync show "$(git rev-parse HEAD)"
  cost configsync wait "$(git rev-parse HEAD~2)"
  cost configsync suspend --reason test
  cost configsync resume --reason test
  background run "$program" run --repo . --lease-ttl 0
  drift "$1" >/dev/null 2>&1
  cost drift "$1"
  ends run 0 TERM
  configsync source retire default --reason test >/dev/null
}

git init -q -b main "$work/plain"
cd "$work/plain"
serve_plain
grow 1 40
costs 40 >"$work/young"
grow 41 400
costs 400 >"$work/old"
says 0 '… and 397 more' configsync log -n 3
# The reconciler's polls and the metrics' own requests add some noise. All records take 250 kB.
paste "$work/young" "$work/old" | tee "$work/costs.log" | awk '$2 > $1 + 20000 { exit 1 }'
