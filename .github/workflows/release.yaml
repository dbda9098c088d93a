# Builds, tests and publishes a release for each tag such as v0.16.0, which must match the binary's version.
# Started manually, it builds and tests, but publishes nothing.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 350
    container:
      # Only Debian 12 has the static libraries. The tests and the image need namespaces and mounts.
      image: swift:6.3.1-bookworm
      options: --privileged --init
    defaults:
      run: {shell: bash}
    env:
      # Some tools of the tests, and the JavaScript linter, aren't published for arm64. So only amd64 lints, forbids skips, and runs the slow tier.
      IS_STRICT: ${{ matrix.architecture == 'amd64' }}
      OFFICIAL_RELEASE: ${{ matrix.architecture == 'amd64' && '1' || '' }}
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      # The binary bundles some of the image's libraries, so they must be current.
      - run: apt-get update -qq && apt-get upgrade -y -qq && apt-get install -y -qq --no-install-recommends bzip2 curl git make
      - uses: actions/checkout@v5
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none}
      # Another user owns the checkout, and the scenarios have home directories of their own.
      - name: Trust the checkout
        run: for path in "$GITHUB_WORKSPACE"{,/.git}; do git config --system --add safe.directory "$path"; done
      - name: Test
        run: CI=$IS_STRICT make test integration api LINT="$IS_STRICT"
      - run: CI=$IS_STRICT make installs
      - if: github.event_name == 'push'
        run: Packaging/artifacts.sh dist "${GITHUB_REF_NAME#v}" "$ARCHITECTURE"
      - uses: actions/upload-artifact@v4
        with: {name: "${{ matrix.architecture }}", path: dist/configsync*, if-no-files-found: error}
  publish:
    needs: build
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    permissions: {contents: write}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v4
        with: {path: dist, merge-multiple: true}
      - run: Packaging/artifacts.sh dist "${GITHUB_REF_NAME#v}" amd64 arm64
      - run: Packaging/checksums.sh
      - env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --notes "CHANGELOG.md has the changes and the upgrade steps."
