# shellcheck shell=bash
# Serves the scenario's repository with `git daemon`, and starts a member.
# shellcheck source=Tests/CLITests/scenario.sh
source "${BASH_SOURCE[0]%/*}/../scenario.sh"

push() { echo "size: $1" >app.yaml && commit; }

serve_git() { # NAME PORT
  background "$1" "$(git --exec-path)/git-daemon" --reuseaddr --export-all --listen=127.0.0.1 --port="$2" --base-path="$work"
  eventually git ls-remote "git://127.0.0.1:$2/repository"
}

push 1
serve_git git "${ports[2]}"
# shellcheck disable=SC2034 # The scenarios use it.
url=git://127.0.0.1:${ports[2]}/repository
serve_plain
