#!/usr/bin/env bash
# tier: slow
# needs: none
# For each example repository and each format, `render --repo` writes what `render` gets from a cluster.
# shellcheck source=Tests/CLITests/scenario.sh
source "${0%/*}/../scenario.sh"
serve
# Prints the output and the exit code, so that a rejection must be the same, too.
rendered() { configsync render --log-level critical "$@" 2>&1 || echo "exit $?"; }
compare() {
  local name prefix format
  name=$(sed -n 's/^name: //p' configsync.yaml)
  git add -A && git commit -qm First && apply >/dev/null
  for prefix in / $(configsync build -o json | jq -r '[.[].key] | map(sub("[^/]*$"; "")), . | unique | first, last'); do
    for format in env dotenv json yaml toml properties raw; do
      same "$(rendered --repo . --secret-key "$key" --prefix "$prefix" --format $format)" "$(rendered --prefix "$prefix" --format $format)"
    done
  done
  says 0 '{' configsync render --repo . --secret-key "$key" --prefix / --format json
  configsync source remove "$name" --yes --reason next >/dev/null
}

cat >types.yaml <<'END'
text: "1.10"
number: 1.10
flag: "true"
nothing: null
empty: {list: [], map: {}, text: ""}
list: [1, two]
indexes: {"0": a, "1": b}
END
echo 'nulls: keep' >>configsync.yaml
seal types.yaml port 5432 --type integer
compare
for fixture in "$project"/fixtures/*/configsync.yaml; do
  cd "$(mktemp -d)"
  git init -q -b main && cp -r "${fixture%/*}/." .
  git config user.email mara@papergrove.example
  compare
done
