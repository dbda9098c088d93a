#!/usr/bin/env bash
# tier: slow
# needs: nginx
# Without authentication, the console refuses requests that nginx relays, also with its default settings.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/console.sh"
{
  echo "daemon off; master_process off; pid $work/nginx.id; events {}"
  echo 'http { access_log off;'
  printf "%s_temp_path $work/tmp;\n" client_body proxy fastcgi uwsgi scgi
  echo "server { listen 127.0.0.1:${ports[6]};"
  echo "location /default/ { proxy_pass $CONSOLE/; }"
  echo "location /http11/ { proxy_pass $CONSOLE/; proxy_http_version 1.1; proxy_set_header Connection close; }"
  echo "location /forwarded/ { proxy_pass $CONSOLE/; proxy_http_version 1.1; proxy_set_header Connection '';"
  echo "  proxy_set_header X-Forwarded-For \$remote_addr; } } }"
} >"$work/nginx.conf"
background nginx nginx -c "$work/nginx.conf" -p "$work" -e stderr
proxy=http://127.0.0.1:${ports[6]}
serve_plain --listen-console "$CONSOLE"
configsync put /database/host db.internal
eventually curl -f "$proxy/default/"
eventually answers status .keys 1
for route in default http11 forwarded; do
  CONSOLE=$proxy/$route says 22 'through a proxy' ask 'key?key=/database/host'
done
CONSOLE=$proxy/default says 22 'through a proxy' ask events

ends server 0 TERM
serve_plain --listen-console "$CONSOLE" --console-anonymous --console-url "$proxy/default"
CONSOLE=$proxy/default eventually answers status .keys 1
