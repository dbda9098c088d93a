#!/usr/bin/env bash
# tier: integration
# needs: none
# `git add -A` commits no data directory and no private key, and still commits the user's files.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"

untracked() { git status --porcelain -uall | xargs; }
# `dev` also binds the port after --port. The test suite reserves adjacent ports unless one is in use.
port=${ports[2]}
for index in {2..6}; do ((ports[index] + 1 != ports[index + 1])) || port=${ports[index]}; done
dev() { # FLAG...
  background dev "$program" dev --members 1 --port "$port" --listen-console none "$@"
  logs dev applied
  stop dev
  rm "$work/dev.log"
}
member() { # DIRECTORY
  serve_plain --data-dir "$1" --peer-auto-tls
  configsync auth user add "ada$RANDOM" --no-password >/dev/null
  [ -e backup ] || configsync snapshot save backup >/dev/null
  ends server 0 TERM
}

echo 'replicas: 1' >app.yaml
echo '*.tmp' >.gitignore
commit

dev
test -f configsync.dev/master.key
prints_nothing untracked
dev --data-dir .
test -f master.key
prints_nothing untracked

# The directory exists, as after an earlier release.
mkdir existing
member existing
says 0 restored configsync snapshot restore backup --data-dir restored
says 0 wrote configsync secret master keygen --out other.key
says 0 '' configsync cert ca acme
says 0 '' configsync cert ca acme --dir certs
says 0 '' configsync cert issue ada --dir certs
echo 'replicas: 2' >worker.yaml
same "$(untracked)" '?? ca.pem ?? certs/ada.pem ?? certs/ca.pem ?? worker.yaml'
