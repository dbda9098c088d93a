import ConfigModel

/// The meaning of a finding's code, and its cure. A test compares the texts with
/// `Documentation/diagnostics.md`.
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
    A YAML file is malformed: indentation, a tab, an unclosed quote or bracket, or anything else \
    that is no YAML.
    Correct the line that is named. For a quote that is never closed, that is where it opens.
    yaml.tag
    A YAML value has a tag that is unknown, or that does not fit the value.
    Remove the tag. Only `!`, `!!str`, `!!int`, `!!float`, `!!bool`, `!!null`, `!!seq`, `!!map` \
    and `!!merge` are known, each on a value of its kind.
    yaml.documents
    A YAML file holds more than one document; an empty second one counts.
    Put each document into a file of its own, and remove a `---` at the end.
    yaml.version
    A `%YAML` line asks for another version than 1.2.
    Remove the line. By YAML 1.2 `no`, `off` and `017` are not what 1.1 made of them: `no` and \
    `off` are strings, and `017` is 17.
    yaml.merge
    The value of a merge key `<<` is neither a map nor a list of maps.
    Merge maps alone, or quote the key, `"<<"`, if it is meant as a name.
    yaml.alias
    An alias has no anchor before it, or stands inside its own anchor.
    Write the anchor first, and outside of what uses it.
    json.syntax
    A JSON file is malformed; comments, single quotes, trailing commas and numbers such as `01` \
    are no JSON.
    Correct the place that is named.
    toml.syntax
    A TOML file is malformed.
    Correct the place that is named. Of TOML 1.1, inline tables over several lines and trailing \
    commas are read.
    env.syntax
    A file that is read as `.env` is malformed: a line is no `NAME=value`, a quote is never \
    closed, or a variable has no value in the lines before it. No environment is read, so that a \
    commit gives the same values everywhere.
    Give the variable a value above, or a default: `${HOST:-localhost}`. For a dollar write \
    `$$`.
    ini.syntax
    A file that is read as `.ini` has a line that is not an option, a section in brackets or a \
    comment, includes another file, or has a value that is malformed in its `dialect`.
    Close the bracket or quote, or begin a comment with `#` or `;`.
    line.ambiguous
    A warning: other programs read this line of a `.env`, `.ini` or `.properties` file \
    differently, so the published value may not be the intended one.
    Follow the hint. For an `.ini` file, set `dialect` in its rule to `python`, `php`, `mysql` \
    or `git`.
    key.duplicate
    A key stands twice in one map, or a TOML table is defined twice.
    Remove one of them. Keys are compared as text, so `1` and `"1"` are the same key.
    key.conflict
    Two places of the repository give the same key.
    Remove one of them. The other place is shown as related.
    key.value-and-folder
    A key has a value, and another key lies below it, so it would have to be a folder as well.
    Rename one of them. Here `/app/db` is a value, and `/app/db/host` can't be below it.
    key.reserved
    A file gives a key under `/.configsync`, where the program keeps its own records of what was \
    applied, or one that begins with `.type:`.
    Rename the key.
    key.empty
    A map has an empty key, which can't be a segment of a path.
    Give it a name, or publish the file as a document with `encode: document`.
    key.dotted
    A note: the last segment of a property's key keeps its dots, because a shorter name also has \
    a value, or because the name has an empty part.
    No change is needed. Here the keys are `/app/cors` and `/app/cors.origins`. With `names: \
    flat` in the rule, no name nests.
    key.complex
    A key in YAML is a map or a sequence.
    Use a text, a number, a boolean or null as the key.
    text.encoding
    A structured file is not UTF-8.
    Save the file as UTF-8, or publish its bytes as they are with `encode: raw`.
    text.nul
    A structured file, or a text in it, holds a NUL character.
    Remove the character, or publish the file with `encode: raw`.
    text.surrogate
    An escape names half of a surrogate pair, which is no character.
    Write the character itself, or both halves (`"\\ud83d\\ude00"`); in YAML, whose escapes know \
    no halves, `"\\U0001f600"`.
    text.space
    An unquoted YAML text begins or ends with a no-break space, which is no space to YAML but a \
    letter of the text: a number behind it is no number. Web pages and word processors leave \
    them. A warning.
    Type an ordinary space in its place, or quote the text if that is meant.
    text.colon
    Lines like `port:8080` have no space after the colon: together they are one YAML text, and \
    in braces each is a key without a value. A warning.
    Write `host: db.example.com`, or quote the text if it is meant.
    number.not-finite
    A value is an infinity or not a number, which JSON can't write.
    Quote it if it is meant as a text, or choose a number.
    number.leading-zero
    A YAML number begins with a zero, which YAML 1.2 does not count: `0644` is published as \
    `644`. A warning.
    Quote it if it is a text, as a postal code or the mode of a file is. Write an octal number \
    as `0o644`.
    null.dropped
    A null removes nothing from a lower layer and is not published, so its name is missing from \
    rendered files. A warning.
    Set `nulls: keep` to publish it, or `nulls: drop` to leave it out without a warning: at the \
    top of `configsync.yaml`, or in the file's rule.
    root.not-map
    A file named `_` at the root adds no segment, so its value would have no key: with `leaf` it \
    must be a map, and it can't be a document.
    Give the file a name, or write a map.
    root.text
    A whole YAML file is one text without quotes. Mostly a space is missing after a colon. A \
    warning.
    Add the space, or quote the text if it is the file's value.
    file.symlink
    A symbolic link stands where files are published.
    Put the file itself there, or leave the link out:
    file.submodule
    A submodule stands where files are published.
    Copy the files into the repository, or leave the submodule out with `ignore: true` under \
    `files`.
    file.unreadable
    The bytes of a file can't be read. Whether the repository is valid could not be found out: \
    commands end with exit code 2, and the reconciler tries again.
    Make the file readable. In a commit, check the repository with `git fsck`: an object is \
    missing or damaged.
    file.converted
    Git converts the file when it checks it out, so that the commit holds something else than \
    its content: a pointer of Git LFS, what git-crypt has encrypted, or whatever another \
    `filter=` of `.gitattributes` makes.
    Take the file out of the filter (`limits.yaml -filter`) and commit it anew, or leave it out \
    with `ignore: true` under `files`.
    file.encrypted
    A file has SOPS ciphertext, but can't be decrypted: its metadata is missing or corrupt, it \
    has no native age or AWS KMS recipient, or it is published raw although SOPS has encrypted \
    its values one by one.
    Restore the file; or add a recipient from `age-keygen` and run `sops updatekeys`; or set its \
    `syntax`, or `ignore: true`, under `files`.
    secret.malformed
    The text after `!sealed` or `!from` is no sealed value or reference, or was cut or changed. \
    Or a sealed text stands without its mark, and would be published as it is.
    Let `configsync secret seal FILE PATH` write the value. If a secret was committed in clear \
    text, replace it.
    secret.moved
    A sealed value stands at another place than it was sealed for: its key, its file or the \
    repository has another name, or it was copied. It would not open there.
    Seal the value anew, or run `configsync secret rebind FILE` with the private key. A value \
    with `--scope namespace` or `--scope source` may move.
    secret.unopened
    The reconciler can't open a secret: it lacks the key or the setting, the other store lacks \
    the secret, or the secret or its file of SOPS was changed. `validate` opens nothing, and \
    never reports this.
    Give the reconciler what the message names, and it applies the commit at its next run. Or \
    commit a secret that it can open.
    secret.unchecked
    A note: a rule of a schema needs the value of a secret, and only its type is visible. The \
    reconciler checks the rule, and refuses the commit if it is broken.
    None is needed. `configsync plan --secret-key FILE` checks the rule before the commit is \
    merged.
    path.invalid
    The path of a file can't become a key: a name is empty, `.`, `..`, longer than 255 bytes, \
    not UTF-8, or has control characters or `\\`; or the path is longer than 4096 bytes or 64 \
    names.
    Rename the file or its folder.
    reference.unknown
    A reference names a key that is not there: it was never given, is null, or a higher layer \
    has removed it; or its path leads nowhere, with an empty segment or above the root.
    Name a key that `configsync build` shows: `${/a/b}` from the root, `${./b}` in the same map, \
    `${../b}` in the map above. For the text itself write `$${./hots}`.
    reference.cycle
    References lead back to where they began. Each of them is shown.
    Give one of the keys a value.
    reference.map
    A reference names a map, or a folder, which is not one value.
    Refer to the keys below it one by one, or lay the same layer below both.
    reference.type
    A reference inside a longer text names a list, or a file whose bytes are no text.
    Make the reference the whole text: then it keeps its type.
    jsonnet.syntax
    A Jsonnet file can't be parsed, or is found to be wrong before it runs: an unknown variable, \
    a field twice. An error in an imported file is reported there, once for each published file \
    that needs it.
    Correct the place that is named.
    jsonnet.runtime
    Evaluating a Jsonnet file fails: an `error`, an assertion, a field that is not there, more \
    than 500 calls inside each other. The place is the innermost one in a file of the \
    repository.
    Correct the expression.
    jsonnet.import
    An import leads to nothing. Imports are files of the same commit, relative to the file that \
    imports them; they never leave the repository.
    Correct the path, or add the file.
    jsonnet.unavailable
    The evaluator could not be started: the program `configsync` is not where the running \
    program is, or the system refuses another process. Nothing is published that could not be \
    evaluated.
    Install the program as a whole; look at the limits of the user and the machine.
    limit.jsonnet
    Evaluating a Jsonnet file, or those that are evaluated together, takes more than 60 seconds, \
    all of a commit and those that it is compared with more than 300, it needs more than 2 GiB, \
    gives or imports more than 256 MiB, or it makes the library fail.
    Compute less.
    policy.violation
    A policy refuses the configuration, or warns of it. The place is that of the key that the \
    policy names, and the message is the policy's.
    Keep the rule, or change it where the team agrees on rules.
    policy.invalid
    A policy can't be evaluated, is no `function(config, previous)`, or does not return a list \
    of `{key, message, severity}` with `error` or `warning` as the severity. What can't be \
    checked is not valid.
    Correct the policy; `configsync test` runs its tests.
    owner.denied
    A commit changes a key, or the owners of a prefix, and its author is none of the owners. The \
    longest prefix that covers a key counts. The owners are those of the commit before, so that \
    no commit grants itself a right; the first commit is judged by its own. The working tree has \
    no author, so that only `--rev` and the reconciler ask.
    Have an owner make the commit, or become one by an owner's commit.
    prune.limit
    A commit deletes more keys than `prune` allows: more than `maxDeletes`, or more than \
    `maxDeletePercent` of all that the commit before published. The limits are those of the \
    commit before, so that no commit allows itself more. In the working tree, which has no \
    message yet, it is a warning.
    If that is meant, say so at the end of the commit's message: `Configsync-Allow-Prune: true`.
    prune.empty
    A commit publishes nothing, where the one before published something: mostly a `root` that \
    is wrong, or a branch that is another's. In the working tree, which has no message yet, it \
    is a warning.
    If that is meant, say so at the end of the commit's message: `Configsync-Allow-Prune: true`.
    prune.protected
    A commit deletes a key that `protect` of the commit before names. No trailer allows it.
    Keep the key. If it has to go, take its pattern out of `protect` in a commit of its own, and \
    delete it in the next.
    signature.missing
    `signatures: required` of the commit before asks for a signature of every commit that is \
    new, those that a merge brings among them, and this one has none.
    Sign it, and push the branch again: `git commit --amend --no-edit -S`, or for all since \
    `origin/main` `git rebase --exec 'git commit --amend --no-edit -S' origin/main`. `git config \
    commit.gpgSign true` signs from then on. A revert on top does not help: the unsigned commit \
    would still be in the history.
    signature.untrusted
    A commit is signed by a key that is not among the trusted ones, or that has expired or was \
    revoked. Keys are trusted as of now: a key that expires does not undo what was applied, but \
    what is new needs another.
    Sign with a trusted key, or add the key where the reconciler runs (`--ssh-signers`, \
    `--openpgp-signers`).
    signature.invalid
    A commit has a signature that was made for something else, or that can't be read.
    Find out who made the commit. If it was damaged on the way, sign it again.
    signature.unchecked
    A note of `validate`: signatures are required, the commit has one, and the command was not \
    told who is trusted. The reconciler checks it.
    Give `validate` the trusted keys, where it should know.
    commit.rejected
    Somebody has said by `configsync reject` that the commit is to be skipped. It is not \
    applied; a later commit is, and takes its changes along unless it reverts them.
    Revert it: `configsync rollback COMMIT`, or commit the repair.
    history.unknown
    What policies, owners or `prune` say depends on what was before, and that can't be told: the \
    commit before is not in the clone or can't be read, or none of the last 50 compiles. Whether \
    the commit is valid could not be found out: commands end with exit code 2, and the \
    reconciler tries again.
    Fetch the commits before: `git fetch --deepen 50`, or `fetch-depth: 2` where a workflow \
    checks out.
    limit.schema
    Checking a value takes more than 1,000,000 steps and 200 for each of its bytes, or all \
    values together more than 1,000,000,000; schemas lead on to each other more than 400 times \
    for one value; or a schema has more than 200,000 schemas in it. What can't be checked is not \
    valid.
    Simplify the schema: a pattern without backreferences is never slow.
    limit.references
    200 references or more lead on to each other, lists inside each other are too deep with \
    them, or all values with references together have more than 256 MiB.
    Refer to where the value is given. Publish a large value once, and let its readers know the \
    key.
    limit.file-bytes
    A file is larger than 16 MiB.
    Split the file, or leave it out with `ignore: true` under `files`.
    limit.depth
    Maps and sequences are nested more than 64 deep.
    Flatten the structure.
    limit.aliases
    With its aliases expanded a YAML file has more than 1 000 000 values.
    Write fewer aliases inside aliases.
    limit.value-bytes
    The value of a key is larger than `limits.maxValueBytes` (1 MiB unless set).
    Split the value, or raise the limit, up to 8MiB.
    limit.keys
    The repository gives more keys than `limits.maxKeys` (1 000 000 unless set).
    Raise the limit, publish files as documents, or split the repository into several sources.
    limit.key-bytes
    A key has more than 4,096 bytes, or the keys of one file have more than 64 MiB together: \
    each key has the names of all maps that it lies in.
    Give the maps shorter names, or encode the file as a document, which is one key.
    limit.commit
    A commit changes more than 99,998 keys, or keys and values of more than 64 MiB: the store \
    takes a commit as one transaction or not at all.
    Split the commit into several. What a source had before its first sync counts as one commit: \
    give `apply` or the daemon `--history full`, so that each commit is applied by itself.
    limit.files
    The repository publishes more than 200 000 files, or keys and values of more than 2 GiB \
    together; its namespaces use files of layers more than 1 000 000 times; or its paths and \
    patterns are so many that to compare each with each takes more than 50 000 000 000 steps.
    Leave files out with `ignore: true` under `files`, or split the repository into several \
    sources.
    config.unknown-key
    `configsync.yaml` or `access.yaml` has a key that is not known.
    Correct the spelling; the hint names the nearest key. A setting that is not known is never \
    ignored.
    config.renamed
    A commit gives the source another name. The store keeps the one that it has, and a \
    reconciler that is not told which that is stops: else a commit could choose whose rules it \
    is judged by. A warning.
    Keep the name. If it is to be another one, give `run` and `apply` the name that the store \
    has by `--name`.
    config.misnamed
    A file at the root of the repository has almost the name of a file with settings: \
    `configsync.yml`, `configsync.json`, `Configsync.yaml`, `access.yml`. Nobody would read it, \
    and it would be published.
    Rename it to `configsync.yaml`, or to `access.yaml`.
    config.unused
    A rule under `files` matches no file. `validate` warns of it.
    Write the pattern as the files lie below `root`; here `*/app.yaml`.
    config.invalid
    A setting of `configsync.yaml` or `access.yaml` has a value that it can't have, `apiVersion` \
    is missing, or a rule asks for an encoding that does not fit a file.
    Write what the message asks for; here `leaf`, `document` or `raw`. A file that is not YAML, \
    JSON or TOML can only be `raw`.
    """
}
