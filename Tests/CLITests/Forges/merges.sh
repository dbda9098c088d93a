#!/usr/bin/env bash
# tier: slow
# needs: gitea
# Each merge button of a real Gitea, for a pull request of the console under each set of rules. A refused merge is approved or
# reverted as its error suggests. GITEA_SIGNS=never runs it with a Gitea that doesn't sign.
# shellcheck source=Tests/CLITests/Console/gitea-source.sh
source "${0%/*}/../Console/gitea-source.sh"
signs=${GITEA_SIGNS:-always}
serve_provider "$signs"
POLLING=on-demand follow_provider
value=1

# Gitea commits a squash as the person who merges, and its message names the pull request.
is_accepted() { # RULES METHOD
  case $1/$2 in
    */commands | none/* | owners/merge | owners/squash | owners/rebase-merge | owners/update+merge) true ;;
    signatures/squash) [ "$signs" = always ] ;;
    *) false ;;
  esac
}

merge_with() { # METHOD
  # Another commit comes first, so that a rebase has to rewrite the console's.
  [ "$1" = fast-forward-only ] || { echo "n: $value" >other.yaml && commit && git push -q && goes_live; }
  live=$(git rev-parse HEAD)
  case $1 in
    commands) follow_description ;;
    update+*)
      eventually gitea_api ada POST "repos/ada/config/pulls/$number/update?style=merge"
      press "${1#*+}"
      ;;
    *) press "$1" ;;
  esac
}

validates() { says "$1" '' configsync validate --rev HEAD --base "$live" --ssh-signers "$work/signers"; } # CODE

# The console opens 30 pull requests an hour, which is enough for all of these.
for rules in signatures both owners none; do
  set_rules $rules && git push -q && goes_live
  methods=(merge squash rebase rebase-merge fast-forward-only update+merge)
  [[ $rules = @(none|owners) ]] || methods+=(commands)
  for method in "${methods[@]}"; do
    before=$(configsync get /prod/replicas) value=$((value + 1))
    propose "to=edit:/prod/replicas&value=$value"
    merge_with "$method"
    outcome=live expected=$value
    if ! is_accepted $rules "$method"; then
      is_refused
      validates 1
      merged=$(git rev-parse HEAD)
      echo "n: $value" >unrelated.yaml && commit && git push -q
      is_refused
      has /prod/replicas "$before"
      if ((value % 2)); then
        outcome=approved && approve
      else
        outcome=reverted expected=$before
        git revert --no-edit -m 1 "$merged" >/dev/null && git push -q
      fi
    fi
    validates 0
    goes_live
    has /prod/replicas "$expected"
    echo "$rules, $method: $outcome"
  done
done
