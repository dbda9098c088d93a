/// The contents of the files for GitHub Actions, Gitea Actions and GitLab CI.
enum PipelineTemplates {
  static let pin: String = """
    # The binary that CI downloads. Set its checksum from SHA256SUMS, and one of its two sources.
    # With neither, the variable CONFIGSYNC_URL is used, or else the runner's own binary. A checksum here applies to those, too.
    CONFIGSYNC_SHA256=
    # The tag of a release of this repository that has the file configsync-linux-amd64. It may be private.
    # Gitea's jobs can't read private attachments, so there the file must be in the tagged commit.
    # On GitLab, the version of the project's generic package "configsync" that has this file.
    CONFIGSYNC_RELEASE=
    # A URL that needs no credentials.
    CONFIGSYNC_URL=

    """

  static let setupAction: String = #"""
    name: Set up configsync
    description: Downloads and verifies configsync, adds it to the PATH, and completes a shallow clone.
    inputs:
      url: {description: "The URL of the binary, unless .ci/configsync.pin sets it."}
      sha256: {description: "The SHA-256 checksum of the binary, unless .ci/configsync.pin sets it."}
    runs:
      using: composite
      steps:
        - shell: bash
          env:
            CONFIGSYNC_URL: ${{ inputs.url }}
            CONFIGSYNC_SHA256: ${{ inputs.sha256 }}
            TOKEN: ${{ github.token }}
          run: |
    \#(download(into: "$RUNNER_TEMP/configsync", release: releaseAsset, indent: 8))
            echo "$directory" >> "$GITHUB_PATH"
        - shell: bash
          env:
            TOKEN: ${{ github.token }}
          run: |
            if [ "$(git rev-parse --is-shallow-repository)" = true ]; then
              if ! git config --get-regexp '^http\..*extraheader$' > /dev/null; then
                header="Authorization: Basic $(printf 'x-access-token:%s' "$TOKEN" | base64 -w 0)"
                export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=http.extraHeader GIT_CONFIG_VALUE_0="$header"
              fi
              git fetch -q --unshallow origin '+refs/heads/*:refs/remotes/origin/*' "$(git rev-parse HEAD)"
            fi

    """#

  private static let actionsSetup: String = """
          - uses: actions/checkout@v5
            with: {fetch-depth: 0, persist-credentials: false}
          - uses: ./.github/actions/setup-configsync
            with:
              url: ${{ vars.CONFIGSYNC_URL }}
              sha256: ${{ vars.CONFIGSYNC_SHA256 }}
    """

  /// The title can give consent or claim a revert, so editing it reruns the job.
  private static let pullRequestEvents: String =
    "pull_request: {types: [opened, synchronize, reopened, edited]}"

  /// There is no `concurrency`: one commit can have two runs, and a cancelled one would block the merge.
  private static let unlessClosed: String = """
    # Editing a merged pull request also starts the workflow. A merge queue's event has no state.
        if: github.event.pull_request.state != 'closed'
    """

  /// With it, `validate` neither parses the files nor replays the base again.
  private static let runnerCache: String = #"--cache-dir "$RUNNER_TEMP/configsync-cache""#

  static let gitHubWorkflow: String = #"""
    # Validates each pull request and shows what it would change. Needs no access to the cluster.
    # Say where to get the binary in .ci/configsync.pin.
    # Don't use pull_request_target: it would give forks a token with write access.
    name: configsync
    on:
      \#(pullRequestEvents)
      merge_group:
    permissions: {contents: read, pull-requests: write}
    jobs:
      configsync:
        \#(unlessClosed)
        runs-on: ubuntu-24.04
        env:
          # HEAD merges the pull request into HEAD^1, except in a merge queue, which may rebase it.
          # A plain commit ID as --base would state that it is live, so the commands append ^0.
          QUEUE_BASE: ${{ github.event.merge_group.base_sha }}
        steps:
    \#(actionsSetup)
          - name: Plan
            run: |
              configsync plan --base "${QUEUE_BASE:-HEAD^1}^0" \#(runnerCache) -o markdown > "$RUNNER_TEMP/plan.md" || [ $? -eq 1 ]
              cat "$RUNNER_TEMP/plan.md" >> "$GITHUB_STEP_SUMMARY"
          # A fork's token is read-only.
          - name: Comment
            if: github.event_name == 'pull_request'
            continue-on-error: true
            env:
              CONFIGSYNC_FORGE_TOKEN: ${{ github.token }}
            run: configsync comment "$RUNNER_TEMP/plan.md"
          - run: configsync validate --strict --rev HEAD --base "${QUEUE_BASE:-HEAD^1}^0" \#(runnerCache) -o github
          - run: configsync test --rev HEAD

    """#

  private static let baseBranch: String = #""refs/remotes/origin/$GITHUB_BASE_REF""#

  /// Older runners of Gitea lack Node 24, which the later checkout action needs.
  static let giteaWorkflow: String = #"""
    # Validates each pull request and shows what it would change. Needs no access to the cluster.
    # Say where to get the binary in .ci/configsync.pin.
    # Gitea reads only the first of .forgejo/workflows, .gitea/workflows and .github/workflows that exists.
    name: configsync
    on:
      \#(pullRequestEvents)
    jobs:
      configsync:
        \#(unlessClosed)
        runs-on: ubuntu-latest
        steps:
    \#(actionsSetup.replacing("checkout@v5", with: "checkout@v4"))
          - name: Plan
            run: |
              configsync plan --base \#(baseBranch) \#(runnerCache) -o markdown > "$RUNNER_TEMP/plan.md" || [ $? -eq 1 ]
              cat "$RUNNER_TEMP/plan.md"
          # A fork's token is read-only.
          - name: Comment
            continue-on-error: true
            env:
              CONFIGSYNC_FORGE_TOKEN: ${{ github.token }}
            run: configsync comment "$RUNNER_TEMP/plan.md"
          - run: configsync validate --strict --rev HEAD --base \#(baseBranch) \#(runnerCache)
          - run: configsync test --rev HEAD

    """#

  static let gitLabTemplate: String = #"""
    # A job that extends .configsync has configsync on its PATH, and the full history.
    .configsync:
      image: buildpack-deps:trixie-scm
      variables: {GIT_DEPTH: 0}
      before_script:
        - |
    \#(download(into: "$(mktemp -d)", release: gitLabPackage, indent: 6))
          export PATH="$directory:$PATH"
          git config --global --add safe.directory "$CI_PROJECT_DIR"
          if [ "$(git rev-parse --is-shallow-repository)" = true ]; then
            git fetch -q --unshallow origin "$(git rev-parse HEAD)"
          fi

    """#

  static let gitLabPipeline: String = #"""
    # Validates each merge request and shows what it would change. Needs no access to the cluster.
    # Say where to get the binary in .ci/configsync.pin.
    # To get the plan as a comment, set the masked variable CONFIGSYNC_FORGE_TOKEN to a token with the api scope
    # and the Reporter role. Clear "Protect variable", or merge requests won't receive it.
    include:
      - local: .gitlab/setup-configsync.yml
    configsync:
      extends: .configsync
      rules:
        - if: $CI_PIPELINE_SOURCE == "merge_request_event"
      script:
        # Merged results are based on the target branch, and a merge train on the preceding merge request.
        # A plain commit ID as --base would state that it is live, hence ^0.
        - base=${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}^0
        # Otherwise, predict the merge into the target branch. A fork's remote may not have its latest commits.
        - if [ -z "${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-}" ] && [ "${CI_PROJECT_ID:-}" = "${CI_MERGE_REQUEST_PROJECT_ID:-}" ]; then fetch=true; else fetch=false; fi
        - if $fetch && git fetch -q origin "refs/heads/${CI_MERGE_REQUEST_TARGET_BRANCH_NAME:-}"; then base=FETCH_HEAD; fi
        - if [ "${CI_MERGE_REQUEST_EVENT_TYPE:-}" = merge_train ] && git rev-parse -q --verify HEAD^2; then base=HEAD^1; fi
        - export CONFIGSYNC_CACHE_DIR="$(mktemp -d)"
        - configsync plan --base "$base" -o markdown > plan.md || [ $? -eq 1 ]
        - configsync comment plan.md || echo "See plan.md in the job's artifacts."
        - configsync validate --strict --rev HEAD --base "$base" -o codequality > findings.json || [ $? -eq 1 ]
        - configsync validate --strict --rev HEAD --base "$base"
        - configsync test --rev HEAD -o junit > test.xml
      artifacts:
        when: always
        paths: [plan.md]
        reports: {codequality: findings.json, junit: test.xml}

    """#

  /// GitHub serves a private asset only through its API, by ID. Gitea 1.25 serves it to no job, but does serve a tag's files.
  private static let releaseAsset: String = #"""
    authorization="token $TOKEN"
    if [[ $GITHUB_API_URL = */api/v1 ]]; then
      url=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$release/$file
      get -r 0-0 -o /dev/null --url "$url" 2> /dev/null || url="$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/media/$file?ref=$release"
    else
      releases=$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/releases
      id=$(get "$releases/tags/$release" | jq --arg name "$file" '.assets[] | select(.name == $name).id') || true
      url=$releases/assets/${id:?the release $release must be published, and have the file $file}
    fi
    """#

  /// A release on GitLab has only links, so the file is in the package registry.
  private static let gitLabPackage: String = #"""
    authorization="Basic $(printf 'gitlab-ci-token:%s' "$CI_JOB_TOKEN" | base64 -w 0)"
    url=$CI_API_V4_URL/projects/${CI_MERGE_REQUEST_PROJECT_ID:-$CI_PROJECT_ID}/packages/generic/configsync/$release/$file
    """#

  /// Returns the commands that download the binary, unless no source is set and the runner has it, and verify it.
  ///
  /// - Parameter release: the commands that set `url` and `authorization` for the pinned release.
  private static func download(into directory: String, release: String, indent: Int) -> String {
    #"""
    directory="\#(directory)" file=configsync-linux-amd64 authorization=
    pinned() { sed -n -E "s/^[[:space:]]*(export +)?$1 *= *([^#[:space:]]*).*/\2/p" .ci/configsync.pin 2> /dev/null | tr -d "\"'" | grep . | tail -n 1 || true; }
    # curl sends this header only to the first host, and not along a redirect to another.
    get() { curl -fsSL --retry 3 -H @- "$@" <<< "${authorization:+Authorization: $authorization}"; }
    release=$(pinned CONFIGSYNC_RELEASE) url=$(pinned CONFIGSYNC_URL) checksum=$(pinned CONFIGSYNC_SHA256)
    if [ -n "$release" ]; then
    \#(release.indented(by: 2))
    elif [ -z "$url" ]; then
      url=${CONFIGSYNC_URL:-} checksum=${checksum:-${CONFIGSYNC_SHA256:-}}
    fi
    if [ -n "$url" ] || ! command -v configsync; then
      : "${url:?set CONFIGSYNC_RELEASE in .ci/configsync.pin, or merge the branch that sets it}" "${checksum:?set CONFIGSYNC_SHA256 in .ci/configsync.pin}"
      download() { get -H 'Accept: application/octet-stream' --create-dirs -o "$directory/configsync" --url "$url"; }
      # curl itself doesn't retry a transfer that was cut off.
      download || download || { echo "can't download $file${release:+ of the release $release}: check .ci/configsync.pin" >&2 && exit 1; }
      echo "$checksum  $directory/configsync" | sha256sum --check
      chmod 755 "$directory/configsync"
    elif [ -n "$checksum" ]; then
      echo "$checksum  $(command -v configsync)" | sha256sum --check
    fi
    """#.indented(by: indent)
  }
}

extension String {
  fileprivate func indented(by count: Int) -> String {
    split(separator: "\n").map { String(repeating: " ", count: count) + $0 }.joined(separator: "\n")
  }
}
