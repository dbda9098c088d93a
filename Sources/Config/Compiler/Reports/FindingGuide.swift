import ConfigModel

/// The meaning of a diagnostic's code, and its fix. `Documentation/reference/diagnostics.md` is generated from these.
public struct FindingGuide: Sendable {
  public var meaning: String
  public var cure: String

  /// All guides, by code.
  public static let all: [String: FindingGuide] = {
    let lines = [text, secretsText, validationText].joined(separator: "\n").split(separator: "\n")
      .map(String.init)
    return Dictionary(
      uniqueKeysWithValues: stride(from: 0, to: lines.count - 2, by: 3).map { line in
        (lines[line], FindingGuide(meaning: lines[line + 1], cure: lines[line + 2]))
      })
  }()

  private static let text = """
    yaml.syntax
    A YAML file is malformed, for example by bad indentation, a tab, or an unclosed quote or \
    bracket.
    Fix the reported line. An unclosed quote is reported where it opens.
    yaml.tag
    A YAML value has a tag that is unknown or doesn't match the value.
    Remove the tag. The supported tags are `!`, `!!str`, `!!int`, `!!float`, `!!bool`, `!!null`, \
    `!!seq`, `!!map` and `!!merge`, and for secrets `!sealed` and `!from`.
    yaml.documents
    A YAML file contains more than one document.
    Put each document in its own file, or set `documents` in the file's rule.
    yaml.version
    A `%YAML` directive requests a version other than 1.2.
    Remove the directive. In YAML 1.2, `no` and `off` are strings, and `017` is 17.
    yaml.merge
    The value of a merge key `<<` is neither a map nor a list of maps.
    Merge only maps, or write `"<<"` for a literal key.
    yaml.alias
    An alias comes before its anchor, or is inside it.
    Define the anchor first, outside the value that uses it.
    json.syntax
    A JSON file is malformed. JSON has no comments, single quotes, trailing commas or numbers \
    such as `01`.
    Fix the reported line.
    toml.syntax
    A TOML file is malformed.
    Fix the reported line. From TOML 1.1, only multi-line inline tables and trailing commas are \
    supported.
    env.syntax
    A `.env` file has a line that is not `NAME=value`, an unclosed quote, or a variable that no \
    earlier line defines. The environment is never read.
    Define the variable above, or give it a default: `${HOST:-localhost}`. Write `$$` for a \
    dollar sign.
    ini.syntax
    A file that is read as `.ini` has a line that is not an option, a section in brackets or a \
    comment, includes another file, or has a value that is malformed in its `dialect`.
    Close the bracket or quote, or begin a comment with `#` or `;`.
    line.ambiguous
    Other programs read this line of a `.env`, `.ini` or `.properties` file differently. The commit is refused if a \
    comment, an indented option or a no-break space becomes part of a value. Otherwise it is a warning.
    Follow the hint. For an `.ini` file, set `dialect` in its rule to `python`, `php`, `mysql` \
    or `git`.
    key.duplicate
    A key appears twice in one map, or a TOML table is defined twice.
    Remove one of them. Keys are compared as strings, so `1` and `"1"` are the same.
    key.conflict
    Two places in the repository define the same key.
    Remove one of them. The diagnostic shows both.
    key.value-and-folder
    A key has both a value and keys below it.
    Rename one of them. If `/app/db` has a value, `/app/db/host` can't exist.
    key.reserved
    A file defines a key under `/.configsync`, `.type:` or `.candidate:`, which configsync \
    reserves for its records.
    Rename the key.
    key.empty
    A map has an empty key, which can't be a path segment.
    Give it a name, or publish the file with `encode: document`.
    key.dotted
    A note: the last segment of a property's key keeps its dots, because a shorter name also has \
    a value, or because the name has an empty part.
    No change is needed. Here the keys are `/app/cors` and `/app/cors.origins`. With `names: \
    flat` in the rule, no name nests.
    key.misspelled
    A warning: a lower layer or related files lack this setting, but have one that is spelled almost the same.
    Correct the name. If both are intended, set both in this file.
    key.twin
    A warning: a dotted name and a nested one spell the same path, and are published as two keys.
    Nest the dotted name. For Spring's files, use `merge: spring` under `compose`.
    key.respelled
    With `merge: spring`, a name overrides one that is spelled differently. If both have the same \
    words, the key keeps the lower layer's spelling, and this is a note. Otherwise it is a warning, \
    and the new name replaces the old one. A change that renames a property's key also gets a warning.
    Use one spelling. If they are two properties, set both in this file.
    key.delegated
    A file defines a key under a prefix that this source has delegated to another.
    Move the file to the other source, or ignore it under `files`.
    value.type
    A blank or unquoted scalar changes the type of the live or inherited value, as in `host:`, `channel: #alerts`, \
    `flase` over `false`, or `1,000` over a number. These are allowed: an explicit `null`, a quoted string, any value \
    over a null, text with a letter or a second dot over a number, a number or Boolean that keeps its spelling over a \
    string, and a type that the key's schema names.
    Correct the value. For a string, quote it; for a null, write `null`. To inherit a value, remove the line.
    path.misspelled
    A warning of `validate`: a file or a directory is no layer, but is named almost like one.
    Rename it, or list it under `layers` or `compose`.
    text.folded
    Lines that look like list items are read as one string.
    Give each item the same indentation and a space after its dash, or quote the string.
    compose.unsupported
    A file uses a feature of Spring or Hiera that `compose` doesn't apply, so that tool may \
    compute other values. The commit is refused for an interpolation, which would be published literally, \
    unless the entry has `interpolation: literal`. Otherwise it is a warning.
    Write the values out, or use a reference.
    compose.unmapped
    A warning of `validate`: a file looks like a layer, but no document uses it as one.
    Add it to an entry of `compose`, or ignore it by name under `files`.
    merge.method
    A warning of `--base`: the pull request is valid as a merge commit, but a squash or a rebase \
    would lose an author, a trailer or a signature that it needs, or would apply its commits one by one.
    Use a merge commit. For a deletion, you can instead add `[allow-prune]` to the pull request's title. \
    GitHub squashes a single commit under its own subject, so add it there.
    key.complex
    A YAML key is a map or a sequence.
    Use a string, number, boolean or null as the key.
    text.encoding
    A structured file is not UTF-8.
    Save it as UTF-8, or publish its bytes with `encode: raw`.
    text.nul
    A structured file, or a string in it, contains a NUL character.
    Remove the character, or publish the file with `encode: raw`.
    text.surrogate
    An escape sequence is only half of a surrogate pair.
    Write the character itself, or both halves (`"\\ud83d\\ude00"`). In YAML, write \
    `"\\U0001f600"`.
    text.space
    An unquoted YAML value begins or ends with a no-break space, often pasted from a \
    web page. YAML keeps it, so a number becomes a string.
    Replace it with an ordinary space, or quote the value.
    text.colon
    Lines such as `port:8080` have no space after the colon, so YAML reads them as \
    one string, or in braces as keys without values.
    Add the space, or quote the string.
    number.not-finite
    A value is infinite or NaN, which JSON can't represent.
    Quote it, or use a finite number.
    number.leading-zero
    A YAML number has a leading zero, which YAML 1.2 ignores. `0644` is published as \
    `644`.
    Quote postal codes and file modes. Write an octal number as `0o644`.
    null.dropped
    A null removes nothing from a lower layer and is not published, so its name is missing from \
    rendered files. A warning.
    Set `nulls: keep` to publish it, or `nulls: drop` to leave it out without a warning: at the \
    top of `configsync.yaml`, or in the file's rule.
    root.not-map
    A top-level file named `_` adds no segment, so its value would have no key. It must be a \
    map, with `encode: leaf`.
    Rename the file, or make it a map.
    root.text
    A whole YAML file is one unquoted string. The commit is refused if a space is missing after a colon. \
    Otherwise it is a warning.
    Add the space, or quote the string.
    file.symlink
    A symbolic link would be published. Only a layer of `compose` can be a link, to a file of the same source without secrets.
    Replace it with the file, or exclude it with `ignore: true` under `files`.
    file.submodule
    A submodule would be published.
    Copy its files into the repository, or exclude it with `ignore: true` under `files`.
    file.unreadable
    A file can't be read, so validity is unknown. Commands exit with 2, and the reconciler \
    retries.
    Make the file readable. For a commit, run `git fsck` to find a missing or corrupt object.
    file.converted
    The file has a `filter=` in `.gitattributes`, such as Git LFS or git-crypt, so the commit \
    contains a pointer or ciphertext instead of its content.
    Remove the filter (`limits.yaml -filter`) and commit the file again, or exclude it with \
    `ignore: true` under `files`.
    file.encrypted
    A file has SOPS ciphertext, but can't be decrypted: its metadata is missing or corrupt, it \
    has no native age or AWS KMS recipient, or it is published raw although SOPS has encrypted \
    its values one by one.
    Restore the file; or add a recipient from `age-keygen` and run `sops updatekeys`; or set its \
    `syntax`, or `ignore: true`, under `files`.
    secret.malformed
    The string after `!sealed` or `!from` is not a valid sealed value or reference, or a sealed \
    value lacks its tag and would be published as ciphertext.
    Write the value with `configsync secret seal FILE PATH`. Rotate any secret that was \
    committed in plaintext.
    secret.moved
    A sealed value was copied, or its key, file or source was renamed, so it can't be decrypted \
    here.
    Seal it again, or run `configsync secret rebind FILE` with the private key. Values sealed \
    with `--scope namespace` or `--scope source` can move.
    secret.unopened
    The reconciler can't read a secret: a key or setting is missing, the external secret doesn't \
    exist, or the ciphertext was modified. `validate` decrypts nothing, and never reports this.
    Give the reconciler what the message names; it applies the commit on its next run. Or commit \
    a secret that it can read.
    secret.unchecked
    A note: a schema rule needs a secret's value, but only its type is visible. The reconciler \
    checks the rule.
    No change is needed. `configsync plan --secret-key FILE` checks it before the merge.
    path.invalid
    A file's path can't become a key. A name is empty, `.`, `..`, longer than 255 bytes or not \
    UTF-8, or contains a control character or `\\`; or the path exceeds 4096 bytes or 64 names.
    Rename the file or its directory.
    reference.unknown
    A reference names a key that doesn't exist, is null or was removed by a layer, or its path \
    has an empty segment or leads above the root.
    Use a key that `configsync build` shows: `${/a/b}` from the root, `${./b}` in the same map, \
    `${../b}` one level up. Write `$${./b}` for the literal string.
    reference.cycle
    References form a cycle. The diagnostic shows each of them.
    Give one of the keys a value.
    reference.map
    A reference names a map or a prefix instead of a single value.
    Refer to its keys individually, or share them through a layer.
    reference.type
    A reference inside a longer string names a list or a binary file.
    Make the reference the whole string, which keeps its type.
    jsonnet.syntax
    A Jsonnet file has a syntax error, an unknown variable or a duplicate field. An error in an \
    import is reported once for each published file that needs it.
    Fix the reported line.
    jsonnet.runtime
    Evaluation failed with an `error`, a failed assertion, a missing field, or more than 500 \
    nested calls. The innermost location in the repository is reported.
    Fix the expression.
    jsonnet.import
    An imported file doesn't exist. Imports are relative to the importing file, and must be in \
    the same commit.
    Fix the path, or add the file.
    jsonnet.unavailable
    The Jsonnet evaluator can't be started, because the `configsync` binary is missing or the \
    system refuses another process. Nothing is published.
    Reinstall configsync, and check the process limits.
    limit.jsonnet
    Jsonnet evaluation crashed or exceeded a limit: 60 seconds per program, 300 seconds per \
    commit including those that it is compared with, 2 GiB of memory, or 256 MiB of output or \
    imports.
    Simplify the computation.
    policy.violation
    A policy refuses the configuration, or warns about it. The message and the key are the \
    policy's.
    Follow the policy, or agree to change it.
    policy.invalid
    A policy fails, is not a `function(config, previous)`, or doesn't return a list of `{key, \
    message, severity}` with the severity `error` or `warning`.
    Fix the policy. `configsync test` runs its tests.
    owner.denied
    A commit changes a key or a rule, such as a setting, a schema or a policy, and neither its author nor its merger \
    is among the owners that this needs. Owners come from the live commit, and are not checked in the working tree.
    Have an owner make the commit, or merge it with a merge commit. If it is already on the \
    branch, revert it, or have an owner push a commit with the trailer `Configsync-Approve: \
    FULL-COMMIT-ID`.
    owner.review
    A commit changes something that accounts own. Without the Git provider, this is a note that \
    names the reviewers. The reconciler refuses the commit unless one of them approved its pull request.
    Open a pull request, and have an owner approve it. If the commit is already on the branch, revert \
    it, or have an owner approve a pull request with the trailer `Configsync-Approve: FULL-COMMIT-ID`.
    owner.unknown
    A commit adds an account or a team to `owners` that the reconciler can't find at the Git provider.
    Correct the name, or give the reconciler's token the permission that the message names.
    prune.limit
    A commit deletes more keys than the previous commit's `prune` allows. In the working tree, \
    this is a warning.
    If that is intended, add the trailer `Configsync-Allow-Prune: true` to the commit message.
    prune.empty
    A commit deletes all keys, usually because `root` or the branch is wrong. In the working \
    tree, this is a warning.
    If that is intended, add the trailer `Configsync-Allow-Prune: true` to the commit message.
    prune.protected
    A commit deletes a key that the previous commit's `protect` covers. No trailer overrides \
    this, but by default, a revert may delete a key that the undone revision added.
    Keep the key, or remove its pattern from `protect` in an earlier commit.
    signature.missing
    Signatures are required, and a new commit, possibly a merged one, is unsigned. Later commits \
    are refused until it is reverted or approved.
    Before you push, sign it with `git commit --amend --no-edit -S`. Afterwards, push a signed \
    revert, or a signed commit with the trailer `Configsync-Approve: FULL-COMMIT-ID`.
    signature.untrusted
    A commit is signed by a key that is untrusted, expired or revoked. Commits that were already \
    applied stay live.
    Sign with a trusted key, or add the key to the reconciler's `--ssh-signers` or \
    `--openpgp-signers`. If the commit is already on the branch, revert or approve it, as for \
    `signature.missing`.
    signature.invalid
    A commit's signature is malformed, or doesn't match its content.
    Find out who made the commit. Then revert or approve it, as for `signature.missing`.
    signature.unchecked
    A note: signatures are required, but `validate` has no trusted keys. The reconciler checks \
    the signature.
    To check it here, pass `--ssh-signers` or `--openpgp-signers`.
    commit.rejected
    An operator ran `configsync reject` for this commit. Later commits wait while they contain its changes.
    Revert it with `configsync rollback COMMIT`, commit a fix, or release it with `configsync reject --undo COMMIT`.
    rollout.held
    This commit still has all staged changes of an earlier commit that failed its rollout, or any change of one that \
    an operator has rejected or aborted.
    Revert or fix the earlier commit. After a false alarm, run `configsync rollout retry`, or `configsync reject --undo`.
    history.unknown
    Policies, owners or `prune` need the previous commit, but it is missing or unreadable, or \
    none of the last 50 commits compiles. Commands exit with 2, and the reconciler retries.
    Fetch more history with `git fetch --deepen 50`, or set `fetch-depth: 0` in the workflow.
    limit.schema
    Validation exceeded a limit: 1,000,000 steps plus 200 per byte for one value, 1,000,000,000 \
    steps in total, 400 chained schemas for one value, or 200,000 subschemas.
    Simplify the schema. Patterns without backreferences are never slow.
    limit.references
    References form a chain of 200 or more, nest lists too deeply, or produce more than 256 MiB.
    Refer directly to the original value. Publish a large value once, and give its readers the \
    key.
    limit.file-bytes
    A file is larger than 16 MiB.
    Split it, or exclude it with `ignore: true` under `files`.
    limit.depth
    Maps and sequences are nested more than 64 levels deep.
    Flatten the structure.
    limit.aliases
    A YAML file has more than 1,000,000 values after its aliases are expanded.
    Nest fewer aliases.
    limit.value-bytes
    A value is larger than `limits.maxValueBytes`, by default 1 MiB.
    Split the value, or raise the limit to at most 8 MiB.
    limit.keys
    The repository has more keys than `limits.maxKeys`, by default 1,000,000.
    Raise the limit, publish files as documents, or split the repository into several sources.
    limit.key-bytes
    A key is longer than 4,096 bytes, or the keys of one file total more than 64 MiB.
    Use shorter names, or publish the file as a document.
    limit.commit
    A commit changes more than 99,998 keys or 64 MiB, which exceeds one transaction.
    Split the commit. A first sync counts as one commit unless you pass `--history full`.
    limit.files
    The repository publishes more than 200,000 files or 2 GiB, uses layer files more than \
    1,000,000 times, or needs more than 50,000,000,000 steps to match its paths against its \
    patterns.
    Exclude files with `ignore: true` under `files`, or split the repository into several \
    sources.
    config.unknown-key
    `configsync.yaml` or `access.yaml` has an unknown key.
    Fix the spelling. The hint names the closest known key.
    config.renamed
    A warning: a commit changes the source's name. A reconciler without `--source` stops, \
    because a commit could otherwise choose which rules apply to it.
    Keep the name, or pass the store's name to `run` and `apply` with `--source`.
    config.misnamed
    A top-level file has almost the name of a settings file, such as `configsync.yml` or \
    `access.yml`. It would be published instead of read.
    Rename it to `configsync.yaml` or `access.yaml`.
    config.unused
    A warning: a rule under `files` applies to no file, or an `owners` entry or a policy's pattern covers no key. \
    Or a policy doesn't get keys that a pattern is meant for: those inside a value, or those that only an import declares. \
    Or a setting has a value that no longer has an effect, such as `rollbacks: checked`.
    Write a file pattern relative to `root`, such as `*/app.yaml`, and put it before rules that match the same files. \
    Write keys in full.
    config.invalid
    A setting in `configsync.yaml` or `access.yaml` has an invalid value, `apiVersion` is \
    missing, or a rule's encoding doesn't fit its file.
    Use a value that the message lists. A file without a known syntax can only be `raw`.
    """
}
