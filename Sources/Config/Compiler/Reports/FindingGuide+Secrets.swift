extension FindingGuide {
  /// The guides for exposed secrets and ciphertext, in the format of `text`.
  static let secretsText: String = """
    secret.declassified
    A value that was a secret in the previous commit is plaintext in this one, for example after \
    `sops decrypt -i`. No line of the file is shown. For a working tree without changes, this is \
    a warning about the latest commit.
    Encrypt the value again, and rotate it if the commit was pushed. To declassify it on \
    purpose, push a commit with the trailer `Configsync-Allow-Plaintext: true`; an empty commit \
    is enough.
    secret.plaintext
    A SOPS file has a plaintext value that its own rule, such as `encrypted_regex`, requires to \
    be encrypted. It is a warning if the rule's expression can't be evaluated.
    Restore the file, and add the value with `sops edit`. Rotate the value if the commit was \
    pushed.
    secret.unsealed
    A value contains a private key, or a URL with a literal password. References and placeholders such as `${PASSWORD}` \
    don't count. No line of the file is shown.
    Seal the secret, and rotate it if the commit was pushed. If it is public, add `[allow-plaintext]` to the commit's title.
    secret.inconsistent
    A warning: a change gives a key a plaintext value, and the same key is a secret in another environment. \
    `set` and the console refuse such an edit.
    Seal the value. If it is public, pass `--allow-plaintext` to `set`, or add `[allow-plaintext]` to the commit's title.
    secret.ciphertext
    A value contains the ciphertext of an encryption tool, which the service would receive \
    instead of the secret.
    Seal the secret, or publish the SOPS file itself and reference its keys. If the service \
    decrypts the value, list the format under `allowCiphertext` in `configsync.yaml`.
    secret.whole-file
    A warning: SOPS has encrypted a structured file as a whole. Its keys are hidden, so it is \
    published as one key.
    Set `encode: raw` in the file's rule under `files`. For separate keys, convert the file to \
    YAML before you encrypt it, or seal its secrets instead.
    """
}
