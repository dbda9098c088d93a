#!/usr/bin/env bash
# tier: integration
# needs: none
# `init` adds a pipeline only where the repository's provider already looks.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
# The system may send well-known hosts to a mirror.
export GIT_CONFIG_NOSYSTEM=1
pipelines() { # NAME ORIGIN [EXISTING]
  git init -q "$work/$1" && cd "$work/$1" && git remote add origin "$2"
  [ $# = 2 ] || { mkdir -p "$(dirname "$3")" && echo '# Ours' >"$3"; }
  configsync init >>"$work/init.log"
  [ $# = 2 ] || holds "$3" '# Ours'
  git ls-files -o | grep -E 'workflows/|gitlab' | xargs
}

same "$(pipelines a git@github.com:acme/config.git)" .github/workflows/configsync.yaml
same "$(pipelines b https://gitlab.com/acme/config.git)" '.gitlab-ci.yml .gitlab/setup-configsync.yml'
same "$(pipelines c https://git.example.com/acme/config.git .github/workflows/build.yaml)" \
  '.github/workflows/build.yaml .github/workflows/configsync.yaml'
same "$(pipelines d https://git.example.com/acme/config.git .gitlab-ci.yml)" \
  '.gitlab-ci.yml .gitlab/configsync.yml .gitlab/setup-configsync.yml'
logs init 'local: .gitlab/configsync.yml'
