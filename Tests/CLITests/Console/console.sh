# shellcheck shell=bash
# Prepares a scenario of the console, whose port is the last one.
# shellcheck source=Tests/CLITests/scenario.sh
source "${BASH_SOURCE[0]%/*}/../scenario.sh"
here=$project/Tests/CLITests/Console
mkdir "$work/bin" && ln -s "$program" "$work/bin/configsync"
export CONSOLE=http://127.0.0.1:${ports[7]} WORK=$work PATH=$work/bin:$PATH

browse() { "$(python_of browser)" -B "$here/$1.py"; }
ask() { curl -sS --fail-with-body -b "$work/cookies" -c "$work/cookies" "${@:2}" "$CONSOLE/console/v1/$1"; }
post() { ask "$1" -H configsync-console:1 -d "$2"; }
answers() { same "$(ask "$1" | jq -cr "$2")" "$3"; } # PATH FILTER TEXT

# Makes the users root and `guest`, who reads one prefix.
add_users() { # PREFIX
  etcdctl user add root:rootpw && etcdctl user grant-role root root && etcdctl user add guest:guestpw
  etcdctl role add guest && etcdctl role grant-permission guest read "$1" --prefix && etcdctl user grant-role guest guest
  etcdctl auth enable
  export CONFIGSYNC_USER=root:rootpw ETCDCTL_USER=root:rootpw
}
