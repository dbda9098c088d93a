#!/usr/bin/env bash
# tier: slow
# needs: gitea
# Pull requests of the console at a real Gitea, where owners and signatures are required. merges.sh has every button.
# shellcheck source=Tests/CLITests/Console/gitea-source.sh
source "${0%/*}/../Console/gitea-source.sh"
serve_provider never
set_rules both
follow_provider

answers 'changes?to=edit:/prod/replicas&value=2' '.merging | test("an owner")' true
propose 'to=edit:/prod/replicas&value=2'
says 0 'Use no merge button' echo "$description"
follow_description
goes_live
has /prod/replicas 2

# The wrong button is refused, in `validate` too, and an unrelated commit doesn't bring the change along.
live=$(git rev-parse HEAD)
propose "to=revert:$live"
press squash
echo 'a: 1' >other.yaml && commit && git push -q
is_refused
says 1 "$trailer" configsync validate --rev HEAD --base "$live" --ssh-signers "$work/signers"
has /prod/replicas 2
approve
says 0 valid configsync validate --rev HEAD --base "$live" --ssh-signers "$work/signers"
goes_live
has /prod/replicas 1
