# shellcheck shell=bash
# Prepares a scenario with three members, m0.test to m2.test, in a network of its own with a private hosts file.
[ -n "${IS_ISOLATED-}" ] || IS_ISOLATED=1 exec unshare -rnm bash "$0" "$@"
ip link set lo up
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

touch "$work/hosts"
echo 'hosts: files' >"$work/nsswitch.conf"
mount --bind "$work/hosts" /etc/hosts
mount --bind "$work/nsswitch.conf" /etc/nsswitch.conf
scheme=http
addresses=()
peers=m0=http://m0.test:2380,m1=http://m1.test:2380,m2=http://m2.test:2380

url() { echo "$scheme://m$1.test:2379"; }
CONFIGSYNC_ENDPOINTS=$(url 0),$(url 1),$(url 2)

# Gives a member's name an address. all.test has the addresses of all members.
assign() { # NUMBER ADDRESS
  addresses[$1]=$2
  for number in "${!addresses[@]}"; do
    printf '%s m%s.test\n%s all.test\n' "${addresses[number]}" "$number" "${addresses[number]}"
  done >"$work/hosts"
}

start_member() { # NUMBER FLAG...
  background "m$1" "$program" server --name "m$1" --data-dir "$work/m$1" --initial-cluster "$peers" \
    --listen-client-urls "$scheme://${addresses[$1]}:2379" --advertise-client-urls "$(url "$1")" \
    --listen-peer-urls "http://${addresses[$1]}:2380" --initial-advertise-peer-urls "http://m$1.test:2380" "${@:2}"
}

serves() { eventually configsync get --prefix /none --endpoints "$(url "$1")"; }

start_cluster() { # FLAG...
  for n in 0 1 2; do assign $n "127.0.1.$((n + 1))"; done
  for n in 0 1 2; do start_member $n "$@"; done
  for n in 0 1 2; do serves $n; done
}
