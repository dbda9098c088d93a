#!/usr/bin/env bash
# Writes dist/configsync_VERSION_ARCHITECTURE.deb from the program of `make release`, and checks it with lintian.
set -euo pipefail
cd "$(dirname "$0")/.."
architecture=$(dpkg --print-architecture)
program=$PWD/dist/configsync-linux-$architecture
version=$(jq -r .metadata.component.version "$program.cdx.json")
maintainer=${MAINTAINER:-$(git log -1 --format='%cn <%ce>')}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

source=$work/source
mkdir -p "$source"/{man,bash}
cp -r Packaging/debian Packaging/helm/configsync/monitoring README.md CHANGELOG.md Documentation "$source/"
cp "$program" "$source/configsync"
cp "$program.cdx.json" "$source/sbom.cdx.json"
cp "$program.notices.txt" "$source/notices.txt"
"$program" completion bash | sed '1{/^#!/d}' >"$source/bash/configsync"
"$program" completion zsh >"$source/_configsync"
"$program" completion fish >"$source/configsync.fish"
Scripts/commands.py "$program" >"$source/Documentation"/reference/commands.md
Packaging/man_pages.py "$program" "$source/man"
sed -i "1a Maintainer: $maintainer" "$source/debian/control"
bundled=$(jq -r '[.components[].properties[]? | select(.name == "debian:source").value] | unique | join(", ")' "$program.cdx.json")
sed -i "/^Suggests:/a Static-Built-Using: $bundled" "$source/debian/control"
printf 'configsync (%s) stable; urgency=medium\n\n  * Build of commit %s.\n\n -- %s  %s\n' \
  "$version" "$(git rev-parse HEAD)" "$maintainer" "$(git log -1 --format=%cD)" >"$source/debian/changelog"

(cd "$source" && dpkg-buildpackage --build=binary --no-sign >/dev/null)
cp "$work"/*.deb dist/
lintian --allow-root --fail-on error,warning "$work"/*.deb
Packaging/checksums.sh
