#!/usr/bin/env bash
# tier: slow
# needs: traefik
# Traefik routes by the keys of the example, and follows a commit.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

serve
take_example traefik
change traefik/http.yaml "s/2379/${ports[0]}/"
background traefik traefik --global.checkNewVersion=false --entryPoints.web.address="127.0.0.1:${ports[2]}" \
  --providers.etcd.endpoints="127.0.0.1:${ports[0]}"
eventually says 0 etcdserver curl -s "http://127.0.0.1:${ports[2]}/version"
says 0 404 curl -s "http://127.0.0.1:${ports[2]}/health"
change traefik/http.yaml 's/version/health/'
eventually says 0 '"health"' curl -s "http://127.0.0.1:${ports[2]}/health"
