# shellcheck shell=bash
# A test service for each client library. Source this after scenario.sh.
#
# Each follows the prefix in its argument, and prints `using VERSION ID` for every value that it takes. The version
#   reject   is rejected explicitly
#   raise    makes its decoder fail with an error that quotes the key `password`
#   flaky    makes its hook fail once, and create the file FAILED
#   crash    ends it with an error that its library can see, after it was accepted
#   exit     does the same, but Java's library can't see the error
# COPY is the saved copy, TIMEOUT the seconds for the start, and READS prints the nanoseconds of a read. With CHILDREN,
# Python and Node have a child that follows too, and can't sign off. With CONFIGSYNC_ONCE, it exits after a second.
# OTHER_PREFIX is followed first, without any output. RECORD_TTL is Swift's, in seconds; the others have their relay's.
# The file STATUS gets `REVISION COMMIT CONTACT IS-CANARY REJECTION`, where a time is in seconds since 1970, a rejection
# is `REVISION TIME REASON`, and `-` is none. With `fake` instead of a prefix, it publishes to its test double.
# shellcheck disable=SC2154,SC2034 # scenario.sh sets the variables, and the scenarios use the others.
languages=(python go node java)
sources=$project/Tests/CLITests/Libraries
export PYTHONPATH=$project/Clients/python/src PYTHONDONTWRITEBYTECODE=1 GOCACHE=$project/.build-etcd/go-cache
swift_probe=$(dirname "${program:-.}")/swift-probe
[ -x "$swift_probe" ] || swift_probe=$project/.build/debug/swift-probe
PATH=$PATH:$project/.build-etcd/node/bin

# Runs the linters of Go, which `make check` can do without. Those of Java are part of its build.
lint_go() {
  prints_nothing gofmt -l "$project"/{Clients/go,Examples/http} "$sources"
  (cd "$project/Clients/go" && go vet .)
}

build_services() { # GO-FLAG
  (cd "$sources" && go build -buildvcs=false "$1" -o "$work/probe" .)
  javac -J-XX:TieredStopAtLevel=1 -Xlint:all -Werror -cp /usr/share/java/gson.jar -d "$work/classes" \
    "$sources/Probe.java" "$project"/Clients/java/src/main/java/configsync/*.java
}

# The test runner blocks signals, and children inherit that.
launcher=(env --default-signal=TERM)

# Replaces the shell with a service.
become_service() { # LANGUAGE PREFIX
  local command
  case $1 in
    python) command=(python3 "$sources/probe.py") ;;
    swift) command=("$swift_probe") ;;
    go) command=("$work/probe") ;;
    node) command=(node "$sources/probe.mjs") ;;
    java) command=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx32m -cp "/usr/share/java/gson.jar:$work/classes" Probe) ;;
  esac
  TIMEOUT=${TIMEOUT:-600} GORACE=halt_on_error=1 exec "${launcher[@]}" "${command[@]}" "$2"
}
