# shellcheck shell=bash
# shellcheck disable=SC2029  # The commands for `ssh` are meant to expand here.
# Gives a page of the manual the hosts cs1 to cs4, and the Git server git.example.com.
#
# Each host has its own network, processes and root directory, with the files of Packaging/debian installed as the package
# installs them. `ssh` enters a host's namespaces. With BOOT=systemd, systemd-nspawn boots the hosts; otherwise
# service_manager.py runs their units. Source this in the namespaces of Scripts/manual.py, whose end removes all of it.
project=$(realpath "${BASH_SOURCE[0]%/*}/../..")
lab=$PWD/lab
program=$(realpath "$(command -v configsync)")
declare -A leaders=()

# Repeats a command until it succeeds. It gives up before the page's time limit, so that the logs can be shown.
eventually() {
  local end=$((SECONDS + 300))
  until "$@" >"$lab/eventually.log" 2>&1; do
    ((SECONDS < end)) || { cat "$lab/eventually.log" && return 1; }
    sleep 0.5
  done
}

ssh() { # root@HOST COMMAND...
  nsenter --target "${leaders[${1#root@}]}" --net --mount --pid --uts --root --wd \
    env -i PATH=/usr/sbin:/usr/bin HOME=/root sh -c "${*:2}"
}

logs_of() { # HOST
  if [ -n "$BOOT" ]; then ssh "root@$1" "journalctl -q -u 'configsync*'"; else cat "$lab/$1"/var/log/*.log; fi
}

# Creates the network, the package's files below /usr, and a Git server for the repositories in $lab/git.
create_lab() { # TOKEN
  mkdir -p "$lab"/{git,usr/{bin,lib/systemd/system,libexec/configsync}}
  ip link add switch type bridge
  ip address add 10.0.0.254/24 dev switch
  ip link set switch up
  printf '%s\n' '127.0.0.1 localhost' '10.0.0.254 git.example.com' '10.0.0.1 config.example.com' 10.0.0.{'1 cs1','2 cs2','3 cs3','4 cs4'} >"$lab/hosts"
  mount --bind "$lab/hosts" /etc/hosts
  mount -t tmpfs tmpfs /run
  cp "$project"/Packaging/debian/units/* "$lab/usr/lib/systemd/system/"
  install "$project/Packaging/debian/backup" "$lab/usr/libexec/configsync/"
  touch "$lab/usr/bin/configsync"
  [ -n "$BOOT" ] || install "$project/Tests/Manual/service_manager.py" "$lab/usr/bin/systemctl"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 -subj /CN=git \
    -addext subjectAltName=DNS:git.example.com -keyout "$lab/git.key" -out "$lab/git.pem" 2>/dev/null
  python3 "$project/Tests/Manual/private_git_server.py" "$lab/git" "$lab/git.pem" "$lab/git.key" "$1" >"$lab/git.log" 2>&1 &
}

# Gives a host a new disk with the package installed. The root directory has no mounts yet.
install_host() { # HOST
  local root=$lab/$1 id=990
  # Without root, the user namespace has only one user.
  [ "$(awk '{ print $3; exit }' /proc/self/uid_map)" != 1 ] || id=0
  rm -rf --one-file-system "$root"
  mkdir -p "$root"/{usr,dev,proc,run,root,etc/ssl/certs,var/{lib,cache,log}}
  mkdir -m 1777 "$root"/{tmp,var/tmp}
  cp -P /bin /sbin /lib /lib?? "$root/"
  cp -rP /etc/{ld.so.cache,alternatives,os-release} "$root/etc/"
  cp "$lab/git.pem" "$root/etc/ssl/certs/ca-certificates.crt"
  # As on Debian, a host's own name resolves to a loopback address.
  sed "s/.* $1\$/127.0.1.1 $1/" "$lab/hosts" >"$root/etc/hosts"
  echo 'hosts: files' >"$root/etc/nsswitch.conf"
  tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id"
  printf '%s\n' root:x:0:0::/root:/bin/sh "configsync:x:$id:$id::/var/lib/configsync:/usr/sbin/nologin" >"$root/etc/passwd"
  printf '%s\n' root:x:0: "configsync:x:$id:" >"$root/etc/group"
  install -d -m 750 -g $id "$root/etc/configsync"
  install -m 644 "$project"/Packaging/debian/etc/* "$root/etc/configsync/"
}

# Mounts a host's programs, and becomes its first process or systemd-nspawn.
run_host() { # HOST
  local root=$lab/$1 directory
  mount --bind "$root" "$root"
  mount -t overlay overlay -o "lowerdir=$lab/usr:/usr" "$root/usr"
  mount --bind "$program" "$root/usr/bin/configsync"
  # A debug build needs the libraries of the Swift toolchain.
  for directory in $(ldd "$program" | awk '$3 ~ /^\// && $3 !~ /^\/(usr|lib)/ { print $3 }' | xargs -r dirname | sort -u); do
    mkdir -p "$root$directory"
    mount --bind -o ro "$directory" "$root$directory"
  done
  if [ -n "$BOOT" ]; then
    # Each systemd needs a control group of its own.
    for directory in $BOOT_CGROUPS; do
      mkdir -p "$directory/$1"
      echo $BASHPID >"$directory/$1/cgroup.procs"
    done
    exec systemd-nspawn --quiet --register=no --keep-unit --console=passive --resolv-conf=off --link-journal=no \
      --private-network --boot -D "$root" systemd.unit=multi-user.target
  fi
  mount --rbind /dev "$root/dev"
  mount -t tmpfs tmpfs "$root/run"
  exec unshare --net --uts --pid --fork --kill-child --root "$root" --mount-proc sleep infinity
}

has_booted() { # HOST PARENT
  leaders[$1]=$(pgrep --parent "$2" --exact 'sleep|systemd')
}

start_host() { # HOST
  lab=$lab program=$program unshare --mount bash -euc "$(declare -f run_host); run_host $1" >>"$lab/$1.log" 2>&1 &
  until has_booted "$1" $!; do
    kill -0 $! || { cat "$lab/$1.log" && return 1; }
    sleep 0.1
  done
  disown $!
  # The fixed MAC address keeps the other hosts' ARP caches valid after a restart.
  ip link add "to-${leaders[$1]}" type veth peer name eth0 address "02:00:00:00:00:0${1#cs}" netns "${leaders[$1]}"
  ip link set "to-${leaders[$1]}" master switch up
  ssh "root@$1" "ip link set lo up && ip address add 10.0.0.${1#cs}/24 dev eth0 && ip link set eth0 up"
  [ -z "$BOOT" ] || eventually ssh "root@$1" systemctl is-active multi-user.target
}

power_off() { # HOST
  ip link delete "to-${leaders[$1]}"
  kill -KILL "${leaders[$1]}"
  eventually test ! -e "/proc/${leaders[$1]}"
  unset "leaders[$1]"
}
