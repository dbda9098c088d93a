# shellcheck shell=bash
# A test service for each client library. Source this after scenario.sh.
#
# Each follows the prefix in its argument, and prints `using VERSION ID` for every value that it takes. The version
#   reject   is rejected explicitly
#   raise    makes its decoder fail with an error that quotes the key `password`
#   exit     ends it with an error, after it was accepted
# COPY is the saved copy, TIMEOUT the seconds for the start, and READS prints the nanoseconds of a read.
# shellcheck disable=SC2154,SC2034 # scenario.sh sets the variables, and the scenarios use the others.
languages=(python go node java)
sources=$project/Tests/CLITests/Libraries
export PYTHONPATH=$project/Clients/python/src PYTHONDONTWRITEBYTECODE=1 GOCACHE=$project/.build-etcd/go-cache
PATH=$PATH:$project/.build-etcd/node/bin

# Also runs the linters of Go and Java, which `make check` can do without.
build_services() { # GO-FLAG
  prints_nothing gofmt -l "$project"/{Clients/go,Examples/http} "$sources"
  (cd "$project/Clients/go" && go vet .)
  (cd "$sources" && go build -buildvcs=false "$1" -o "$work/probe" .)
  javac -J-XX:TieredStopAtLevel=1 -Xlint:all -Werror -cp /usr/share/java/gson.jar -d "$work/classes" \
    "$sources/Probe.java" "$project"/Clients/java/src/main/java/configsync/*.java
}

# Replaces the shell with a service. The test runner blocks signals, and children inherit that.
become_service() { # LANGUAGE PREFIX
  local command
  case $1 in
    python) command=(python3 "$sources/probe.py") ;;
    go) command=("$work/probe") ;;
    node) command=(node "$sources/probe.mjs") ;;
    java) command=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx32m -cp "/usr/share/java/gson.jar:$work/classes" Probe) ;;
  esac
  TIMEOUT=${TIMEOUT:-600} GORACE=halt_on_error=1 exec env --default-signal=TERM "${command[@]}" "$2"
}
