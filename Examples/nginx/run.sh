#!/bin/sh
# Runs nginx in the current folder, and reloads it after each commit that its own check accepts.
# shellcheck disable=SC2016 # The shell that `render` starts expands the variables.
exec configsync render --prefix /production/web/ \
  --template "$(dirname "$0")/nginx.conf.mustache" --out nginx.conf \
  --check 'nginx -q -e stderr -p . -t -c "$CONFIGSYNC_FILE"' \
  --command 'nginx -e error.log -p . -c nginx.conf -s reload || nginx -e error.log -p . -c nginx.conf'
