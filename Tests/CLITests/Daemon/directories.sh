#!/usr/bin/env bash
# tier: integration
# needs: none
# Two sources in directories of one repository, with every command that reads a repository.
# shellcheck source=Tests/CLITests/scenario.sh
. "$(dirname "$0")/../scenario.sh"
git clean -qfdx
says 0 'created  .github/workflows/configsync-teams-a.yaml' configsync init --path teams/a
includes=$(cat .gitlab-ci.yml)
says 0 'kept     .ci/configsync.pin' configsync init --path teams/b
holds .gitlab-ci.yml "$includes"
grep -qF 'configsync validate --path teams/b --strict --rev HEAD' .gitlab/configsync-teams-b.yml
grep -qF 'configsync comment --topic teams-b' .gitea/workflows/configsync-teams-b.yaml
says 0 '3 passed' configsync test --path teams/a
# Policies would slow down each command.
sed -i '/^policies:/d' teams/{a,b}/configsync.yaml
says 2 "no 'teams/c/configsync.yaml'" configsync validate --path teams/c
says 2 "no 'teams/c/configsync.yaml'" configsync diff --path teams/c
# A source's directory, named directly or through a link, stands for that source.
ln -s ../teams/a .git/shortcut
verdict=$(configsync validate --path teams/a)
for location in teams/a ./teams/b/../a/ .git/shortcut; do
  prints_exactly "$verdict" configsync validate "$location"
done
rm .git/shortcut

# A private key is refused anywhere in the repository.
says 1 'is in the repository' configsync secret keygen --path teams/a --no-recovery --out teams/b/a.key
says 0 wrote configsync secret keygen --path teams/a --no-recovery --out "$work/a.key"
configsync secret seal --path teams/a teams/a/config/production/db.yaml password <<<hunter2 >/dev/null
commit
first=$(git rev-parse HEAD)
serve
a=(--path teams/a --source teams-a --secret-key "$work/a.key")
b=(--path teams/b --source teams-b)
configsync apply "${a[@]}" >/dev/null
configsync apply "${b[@]}" >/dev/null
has /teams-a/production/db/password hunter2

# An error is reported with its path from the root, and only to its own source.
echo 'replicas: [' >teams/b/config/staging/api.yaml
commit
says 1 'file=teams/b/config/staging/api.yaml' configsync validate --path teams/b --rev HEAD --base HEAD^ -o github
says 0 valid configsync validate --path teams/a --rev HEAD --base HEAD^
says 0 '' configsync plan --path teams/a --base HEAD^
says 0 '' configsync apply "${a[@]}"
same "$(configsync log --source teams-a | grep -c Change)" 1
git revert --no-edit HEAD >/dev/null

# An import can't leave the directory.
echo "import '../../../b/policies/replicas.jsonnet'" >teams/a/config/production/other.jsonnet
says 1 jsonnet.import configsync validate --path teams/a
rm teams/a/config/production/other.jsonnet

# A wrong path, or none, never replaces the keys of a source.
says 1 "has the path 'teams/a', not 'teams/b'" configsync apply --path teams/b --source teams-a
says 1 "has the path 'teams/a', not '.'" configsync apply --source teams-a

# A rollback reverts only its own part of a commit.
sed -i 's/replicas: 3/replicas: 4/' teams/{a,b}/config/production/api.yaml
commit
configsync apply "${a[@]}" >/dev/null
revision=$(revision_of /teams-a/production/api/replicas)
says 0 Revert configsync rollback --path teams/a "$revision" --dry-run
says 0 Revert configsync rollback "$revision"
same "$(git diff --name-only "$first" HEAD)" teams/b/config/production/api.yaml
prints_nothing git status --porcelain

# Moving a source needs a confirmation.
git mv teams/b teams/c
commit
says 2 "no 'teams/b/configsync.yaml'" configsync apply "${b[@]}"
says 1 'To move the source' configsync apply --path teams/c --source teams-b
has /teams-b/production/api/replicas 3
says 0 '+1 -0' configsync apply --path teams/c --source teams-b --accept-rewrite --accept-lost-head
has /teams-b/production/api/replicas 4
