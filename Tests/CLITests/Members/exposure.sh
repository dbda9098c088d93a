#!/usr/bin/env bash
# tier: integration
# needs: namespaces
# One table says for each listener of a member and a relay when it may start, and which web pages it answers.
[ -n "${ISOLATED:-}" ] || ISOLATED=1 exec unshare -rn bash "$0" "$@"
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
ip link set lo up
cd "$work"

# The columns after the flag: the setting that it lacks beyond loopback without TLS, and with only a certificate;
# and a path that it serves over HTTP. A dash stands for none.
table='
server --listen-client-urls  https --initial-admin        /version
server --listen-peer-urls    https --peer-trusted-ca-file -
server --listen-metrics-urls -     -                      /metrics
server --listen-console      -     -                      /
relay  --listen-client-urls  https --trusted-ca-file      /version
relay  --listen-http         https --trusted-ca-file      /livez
relay  --listen-metrics-urls -     -                      /metrics'

for command in server relay; do
  same "$(configsync help $command | grep -o -- '^  --listen-[a-z-]*' | sort | xargs)" \
    "$(awk -v command=$command '$1 == command { print $2 }' <<<"$table" | sort | xargs)"
done

configsync cert ca acme --dir certs >/dev/null
configsync cert issue default --member --hosts 127.0.0.1,config.example --dir certs >/dev/null
port=${ports[2]} own=(--cert-file certs/default.pem --key-file certs/default.key)
serve_plain

arguments() { # COMMAND FLAG URL MORE...
  local flag
  local -A urls=([--listen-client-urls]=http://127.0.0.1:${ports[3]})
  line=("$1" "${@:4}")
  if [ "$1" = server ]; then
    urls[--listen-peer-urls]=http://127.0.0.1:${ports[4]}
    line+=(--data-dir tried)
  else line+=(--prefix /); fi
  urls[$2]=$3
  for flag in "${!urls[@]}"; do line+=("$flag" "${urls[$flag]}"); done
}
is_listening() { (: <"/dev/tcp/127.0.0.1/$port"); }
start() {
  stop_tried
  arguments "$@"
  background tried "$program" "${line[@]}"
  eventually is_listening
}
stop_tried() { if [ -n "${pids[tried]:-}" ]; then stop tried; fi && rm -rf tried && : >tried.log; }
refused() { # TEXT COMMAND FLAG URL MORE...
  stop_tried
  arguments "${@:2}"
  says 2 "$1" configsync "${line[@]}"
  test ! -e tried
}
starts_unless() { # LACKING COMMAND FLAG URL MORE...
  if [ "$1" != - ]; then
    refused "$@"
    says 0 '' grep -- 'add --insecure' <(tail -n 1 commands.log)
    CONFIGSYNC_INSECURE=true start "${@:2}"
  else start "${@:2}"; fi
}
status() { curl -s -o body -D head -w '%{http_code}' --cacert certs/ca.pem "$@"; }
answers() { prints_exactly "$1" status "${@:2}"; } # STATUS CURL_ARGUMENTS...

while read -r command flag plain certified path; do
  [ -n "$command" ] || continue
  certificate=("${own[@]}") secure=(--trusted-ca-file certs/ca.pem)
  if [ "$flag" = --listen-peer-urls ]; then
    certificate=(--peer-auto-tls)
    secure=(--peer-cert-file certs/default.pem --peer-key-file certs/default.key --peer-trusted-ca-file certs/ca.pem)
    refused --initial-admin "$command" "$flag" "https://0.0.0.0:$port" "${secure[@]}"
  fi
  [ "$command" = relay ] || secure+=(--initial-admin admin)
  url=http://127.0.0.1:$port$path

  starts_unless "$plain" "$command" "$flag" "http://0.0.0.0:$port"
  if [ "$path" != - ]; then
    eventually answers 200 "$url" -H 'Host: config.example'
    answers 403 "$url" -H 'Origin: https://news.example'
  fi
  starts_unless "$certified" "$command" "$flag" "https://0.0.0.0:$port" "${certificate[@]}"
  start "$command" "$flag" "https://0.0.0.0:$port" "${certificate[@]/--peer-auto-tls/--name=default}" "${secure[@]}"
  [ "$path" != - ] || continue

  start "$command" "$flag" "https://127.0.0.1:$port" "${own[@]}"
  eventually answers 200 "https://config.example:$port$path" --resolve "config.example:$port:127.0.0.1"
  answers 403 "https://127.0.0.1:$port$path" -H 'Origin: https://news.example'

  start "$command" "$flag" "http://127.0.0.1:$port" --cors https://tools.example --host-whitelist proxy.example
  eventually answers 200 "$url"
  says 1 '' grep -i access-control head
  for host in localhost "[::1]:$port" proxy.example:80; do answers 200 "$url" -H "Host: $host"; done
  for _ in 1 2; do answers 403 "$url" -H 'Host: 127.0.0.1.news.example'; done
  says 0 '--host-whitelist' grep 127.0.0.1.news.example body
  prints_exactly 1 grep -c 127.0.0.1.news.example tried.log
  answers 403 "$url" -H 'Origin: https://news.example'
  answers 403 "$url" -H 'Sec-Fetch-Site: cross-site' -H 'Sec-Fetch-Mode: no-cors'
  answers 200 "$url" -H "Origin: http://127.0.0.1:$port"
  if [ "$flag" = --listen-console ]; then answers 403 "$url" -H 'Origin: https://tools.example' && continue; fi
  answers 403 "$url" -H 'Origin: https://news.example' --http2-prior-knowledge
  for method in GET OPTIONS; do
    answers 200 "$url" -X $method -H 'Origin: https://tools.example'
    says 0 https://tools.example grep -i access-control-allow-origin head
  done
done <<<"$table"

# A page opens a WebSocket without asking.
socket=("$CONFIGSYNC_ENDPOINTS/v3/watch" -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13')
answers 403 "${socket[@]}" -H 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==' -H 'Origin: https://news.example'

for command in server relay; do
  refused 'need' $command --listen-client-urls "http://127.0.0.1:$port" --insecure "${own[@]}" --trusted-ca-file certs/ca.pem
done
