# shellcheck shell=bash
# Starts `exec`, `render` and the five libraries in the same way. Source this after services.sh.
#
#   start web python           # the process web-python follows /production/python/, or /$AREA/python/
#   eventually uses v1 web python
#
# All behave as services.sh describes. An instance keeps its name, its last good value and its output across restarts.
# shellcheck disable=SC2154 # scenario.sh sets the variables.
consumers=(exec render swift "${languages[@]}")

# The commands are the same for every instance and every run, so only a declared name tells their programs apart.
cat >"$work/check.sh" <<'END'
[ -z "${CONFIGSYNC_FILE:-}" ] || VERSION=$(jq -r .version "$CONFIGSYNC_FILE")
case $VERSION in
  reject) echo 'version is not supported' && exit 1 ;;
  flaky) [ -e "$FAILED" ] || { touch "$FAILED" && exit 1; } ;;
esac
END
cat >"$work/program.sh" <<'END'
[ "$VERSION" != reject ] || exit 1
echo "using $VERSION $ID"
[ -z "${CONFIGSYNC_ONCE:-}" ] || exec sleep 1
[ "$VERSION" != crash ] || { sleep 2 && exit 1; }
[ -z "${CHILDREN:-}" ] || sleep infinity &
exec tail --pid "$PPID" -f /dev/null
END
cat >"$work/reload.sh" <<'END'
jq -r '"using \(.version) \(.id)"' "$COPY"
END

# Replaces the shell with a consumer. ARGUMENT is a further word in the command of `exec`.
become_consumer() { # ROLE CONSUMER
  local files=$work/$1-$2 prefix=/${AREA:-production}/$2/ command
  export CONFIGSYNC_INSTANCE=$1-$2 COPY=$files.copy FAILED=$files.failed
  exec >>"$files.out"
  case $2 in
    exec) command=(--quiet-period 0 --settle-time 0 --ready-check 'sh ../check.sh' --fallback --cache-file "$COPY") ;;
    render) command=(--format json --out "$COPY" --check 'sh ../check.sh' --command 'sh ../reload.sh') ;;
    *) become_service "$2" "$prefix" ;;
  esac
  [ -z "${CONFIGSYNC_NO_RECORD:-}" ] || command+=(--no-record)
  [ -z "${RECORD_TTL:-}" ] || command+=(--record-ttl "${RECORD_TTL}s")
  if [ -n "${CONFIGSYNC_ONCE:-}" ]; then
    # With a fallback, a job would never try a candidate. A bake lasts as long as its canaries' records.
    [ "$2" != exec ] || command=(--record-ttl 10s)
    command+=(--once)
  fi
  [ "$2" != exec ] || command+=(-- sh ../program.sh ${ARGUMENT:+"$ARGUMENT"})
  exec "${launcher[@]}" "$program" "$2" --prefix "$prefix" "${command[@]}"
}

start() { # ROLE CONSUMER
  : >"$work/$1-$2.log"
  : >"$work/$1-$2.out"
  background "$1-$2" become_consumer "$1" "$2"
}

# Also waits for the first value. If many start at once on a busy machine, their first requests time out.
launch() { start "$2" "$3" && eventually uses "$@"; } # VERSION ROLE CONSUMER

# Stops a consumer, and waits for it. If many stop at once on a busy machine, their sign-offs time out.
quit() { # ROLE CONSUMER
  case $2 in
    exec | java) ends "$1-$2" 143 TERM ;;
    *) ends "$1-$2" 0 TERM ;;
  esac
}
uses() { same "$2-$3: $(tail -n 1 "$work/$2-$3.out")" "$2-$3: using $1 1"; } # VERSION ROLE CONSUMER

# Runs a command with each consumer as its last argument.
each() { # COMMAND...
  local consumer
  for consumer in "${consumers[@]}"; do "$@" "$consumer"; done
}

# Runs a command like `each`, but not for the consumers in a list.
each_but() { # LIST COMMAND...
  local consumer
  for consumer in "${consumers[@]}"; do [[ " $1 " = *" $consumer "* ]] || "${@:2}" "$consumer"; done
}

set_keys() { mkdir -p "$1" && printf 'version: %s\nid: 1\n' "$2" >"$1/$3.yaml"; } # AREA VERSION CONSUMER
offer() { each set_keys "$1" "$2" && commit_as "Set $1 to $2"; }                  # AREA VERSION
release() { offer "$@" && goes_live; }                                            # AREA VERSION
