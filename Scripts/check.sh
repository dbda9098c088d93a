#!/usr/bin/env bash
# Checks the Swift code's format, the manual's links, Python, JavaScript, the shell scripts and the generated code.
# `TidyTests` check imports, sizes and words.
set -euo pipefail
cd "$(dirname "$0")/.."

ruff=.build-check/bin/ruff mypy=.build-check/bin/mypy
for tool in "$ruff" "$mypy" .build-check/bin/biome shellcheck tsc; do
  command -v "$tool" >/dev/null || {
    echo "check: ${tool##*/} is not installed, so nothing was checked: run 'make setup'" >&2
    exit 1
  }
done

swift format lint --strict --parallel --configuration .swift-format "$@"

Scripts/links.py

mapfile -t python < <(git ls-files -co --exclude-standard '*.py')
"$ruff" check --config Scripts/pyproject.toml --quiet "${python[@]}"
"$ruff" format --config Scripts/pyproject.toml --check --quiet "${python[@]}" || {
  echo "check: the format of Python code is wrong: run 'make format'" >&2
  exit 1
}
"$mypy" --config-file Scripts/pyproject.toml --no-error-summary "${python[@]}"

(cd Sources/Console/Web && tsc -p jsconfig.json && ../../../.build-check/bin/biome check --error-on-warnings .)

tsc --strict --noEmit --target es2022 Clients/node/index.d.ts
(cd Clients/node && ../../.build-check/bin/biome check --error-on-warnings .)

mapfile -t shell < <(git ls-files -co --exclude-standard '*.sh' .ci/run 'Packaging/debian/p*' Packaging/debian/backup)
printf '%s\0' "${shell[@]}" | xargs -0 -n 20 -P "$(nproc)" shellcheck --external-sources

if command -v protoc >/dev/null && [ "${CHECK_PROTOS:-}" = 1 ]; then Sources/Shared/protos/generate.sh --check; fi
for proto in Sources/Shared/protos/*.proto; do
  generated=Sources/Shared/EtcdProtos/$(basename "$proto" .proto).pb.swift
  hash=$(sha256sum "$proto" | cut -d' ' -f1)
  grep -q "$hash" Sources/Shared/protos/generated.sha256 || {
    echo "$proto has changed since $generated was made: run 'make protos' and commit." >&2
    exit 1
  }
done
sha256sum --quiet -c Sources/Shared/protos/generated.sha256
echo "check: format, links, Python, console, shell scripts and generated code are right"
