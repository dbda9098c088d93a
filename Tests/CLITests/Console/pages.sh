#!/usr/bin/env bash
# tier: slow
# needs: chromium python:browser
# In a browser, a page of another origin can neither read nor write the keys of `dev`, unless --cors lists it.
# shellcheck source=Tests/CLITests/Console/console.sh
source "${0%/*}/console.sh"
echo 'host: primary' >db.yaml && commit
mkdir "$work/site" && echo '<title>Site</title>' >"$work/site/index.html"
export SITE=${ports[5]} RELAY=http://127.0.0.1:${ports[6]}
background site python3 -m http.server "$SITE" --bind 127.0.0.1 --directory "$work/site"
background dev "$program" dev --members 1 --port "${ports[0]}" --data-dir "$work/dev" --listen-http "$RELAY" \
  --listen-console "$CONSOLE" --cors "http://tools.example:$SITE"
eventually has /db/host primary
eventually curl -fs "http://127.0.0.1:$SITE/"
browse pages
prints_exactly /listed configsync get --prefix /l --keys-only
