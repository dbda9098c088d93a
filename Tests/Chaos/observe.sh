#!/usr/bin/env bash
# The service of `exec` and `render`. It records its keys as observations.py does, and fails on harmful ones.
# usage: observe.sh (serve|check|reload) CONSUMER
set -eu
if [[ $1 = serve ]]; then
  keys=
  for variable in "${!APP_@}"; do keys+=",\"${variable#APP_}\":\"${!variable}\""; done
  keys="{${keys#,}}"
else
  keys=$(<"$CONFIGSYNC_FILE")
fi
# Keys that pass the check are recorded by the reload.
if [[ $1 != check || $keys = *harmful* ]]; then
  echo "${EPOCHREALTIME/,/.} $2 ${keys//$'\n'/}" >>observations
fi
[[ $keys != *harmful* ]] || exit 1
[[ $1 != serve ]] || exec tail --pid="$PPID" -f /dev/null
