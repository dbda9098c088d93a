extension InitCommand {
  /// Path and content of the files for GitHub Actions and GitLab CI.
  static let pipelines: [(String, String)] = [
    (
      ".github/actions/setup-configsync/action.yaml",
      #"""
      name: Set up configsync
      description: Downloads configsync, checks it, and puts it on the PATH.
      inputs:
        url: {description: The address of the program., required: true}
        sha256: {description: "Its checksum, from the file SHA256SUMS of its release.", required: true}
      runs:
        using: composite
        steps:
          - shell: bash
            env:
              CONFIGSYNC_URL: ${{ inputs.url }}
              CONFIGSYNC_SHA256: ${{ inputs.sha256 }}
            run: |
      \#(download(into: "$RUNNER_TEMP/configsync", indent: 8))
              echo "$folder" >> "$GITHUB_PATH"

      """#
    ),
    (
      ".github/workflows/configsync.yaml",
      #"""
      # Checks each pull request and shows what it would change. Needs no access to the cluster.
      # Set the repository's variables CONFIGSYNC_URL (the program) and CONFIGSYNC_SHA256 (its checksum).
      name: configsync
      on: [pull_request]
      permissions: {actions: read, contents: read, pull-requests: write, security-events: write}
      concurrency: {group: "configsync-${{ github.ref }}", cancel-in-progress: true}
      jobs:
        configsync:
          runs-on: ubuntu-24.04
          steps:
            - uses: actions/checkout@v4
              with: {fetch-depth: 0, persist-credentials: false}
            - uses: ./.github/actions/setup-configsync
              with:
                url: ${{ vars.CONFIGSYNC_URL }}
                sha256: ${{ vars.CONFIGSYNC_SHA256 }}
            - name: Plan
              run: |
                configsync plan --base HEAD^1 -o markdown > "$RUNNER_TEMP/plan.md" || [ $? -eq 1 ]
                cat "$RUNNER_TEMP/plan.md" >> "$GITHUB_STEP_SUMMARY"
                configsync validate --rev HEAD --base HEAD^1 -o sarif > "$RUNNER_TEMP/findings.sarif" || [ $? -eq 1 ]
            # The pull request of a fork may not comment, and a private repository may lack code scanning.
            - name: Comment
              continue-on-error: true
              env:
                CONFIGSYNC_FORGE_TOKEN: ${{ github.token }}
              run: configsync comment "$RUNNER_TEMP/plan.md"
            - uses: github/codeql-action/upload-sarif@v4
              continue-on-error: true
              with:
                sarif_file: ${{ runner.temp }}/findings.sarif
                category: configsync
            - run: configsync validate --rev HEAD --base HEAD^1 -o github
            - run: configsync test --rev HEAD

      """#
    ),
    (
      ".gitlab/setup-configsync.yml",
      #"""
      # A job that extends .configsync has the program on its PATH.
      .configsync:
        image: buildpack-deps:trixie-scm
        variables: {GIT_DEPTH: 0}
        before_script:
          - |
      \#(download(into: "$(mktemp -d)", indent: 6))
            export PATH="$folder:$PATH"
            git config --global --add safe.directory "$CI_PROJECT_DIR"

      """#
    ),
    (
      ".gitlab-ci.yml",
      #"""
      # Checks each merge request and shows what it would change. Needs no access to the cluster.
      # Set the CI/CD variables CONFIGSYNC_URL (the program) and CONFIGSYNC_SHA256 (its checksum).
      # For a comment with the plan, also CONFIGSYNC_FORGE_TOKEN: a token with the scope api and the role Reporter.
      include:
        - local: .gitlab/setup-configsync.yml
      configsync:
        extends: .configsync
        rules:
          - if: $CI_PIPELINE_SOURCE == "merge_request_event"
        script:
          - base=$CI_MERGE_REQUEST_DIFF_BASE_SHA
          - configsync plan --base "$base" -o markdown > plan.md || [ $? -eq 1 ]
          - configsync comment plan.md || echo "The plan is among the artifacts."
          - configsync validate --rev HEAD --base "$base" -o codequality > findings.json || [ $? -eq 1 ]
          - configsync validate --rev HEAD --base "$base"
          - configsync test --rev HEAD -o junit > test.xml
        artifacts:
          when: always
          paths: [plan.md]
          reports: {codequality: findings.json, junit: test.xml}

      """#
    ),
  ]

  /// Returns the commands that download and check the program.
  private static func download(into folder: String, indent: Int) -> String {
    #"""
    folder="\#(folder)"
    curl -fsSL --retry 3 --create-dirs -o "$folder/configsync" --url "${CONFIGSYNC_URL:?set it to the address of the program}"
    echo "${CONFIGSYNC_SHA256:?set it to the checksum of the program}  $folder/configsync" | sha256sum --check
    chmod 755 "$folder/configsync"
    """#.split(separator: "\n").map { String(repeating: " ", count: indent) + $0 }
      .joined(separator: "\n")
  }
}
