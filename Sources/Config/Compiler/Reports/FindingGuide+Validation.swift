extension FindingGuide {
  /// The guides for schemas and feature flags, in the format of `text`.
  static let validationText: String = """
    file.empty
    A file that still exists has no values, as after a failed generator, and a value that it gave changes or disappears. \
    That includes a file with only comments or `null`, and a blank raw file. An empty JSON file is always reported.
    Restore its content, or delete it. In YAML, `{}` removes a file's last value. `[allow-prune]` and `[allow-ambiguous]` \
    both waive the error.
    key.misplaced
    A warning: a lower layer or related files have this setting one level higher or lower.
    Correct the indentation. If both are intended, set both in this file.
    key.orphaned
    A change removes a setting from a lower layer, and a higher one still sets it. After a rename, that \
    environment gets the default under the new name, so it is an error if the default moves to another file, or if \
    a new default takes its place, has its value, or replaces it in another layer, too. Otherwise it is a warning.
    Rename or remove the override. If it should stay, add the trailer `Configsync-Allow-Prune: true`.
    layer.removed
    A layer's file was deleted, or the settings no longer use it, and a value that it gave changes or disappears. That \
    is allowed if the commit also deletes the name from a file that stays, or removes all files of the service.
    Restore the layer. To inherit all values, leave `{}` in a YAML file. If the change is intended, add the trailer \
    `Configsync-Allow-Prune: true`.
    text.conflict
    A raw file or a string contains an opening conflict marker, and later a closing one.
    Resolve the conflict.
    text.boolean
    An unquoted `yes`, `no`, `on` or `off` is a string in YAML 1.2, which services take as true. A new `no` or `off` refuses \
    the commit, and the others are warnings. Neither applies if a schema makes the value a string.
    Write `true` or `false`, or quote the string.
    number.lossy
    A number loses its plus sign, Jsonnet rounds a large integer, or a number such as `1.10` replaces a string or `1.9`.
    Quote phone numbers, versions and IDs. For a number, write it as the hint shows.
    url.malformed
    A warning: a value looks like a URL, but its host or port is malformed.
    Correct the URL.
    schema.publishes
    A rule with only a schema comes before a rule that would ignore the file, or publish it differently.
    Set `schemas: enforce`, so that the later rule decides. To keep today's keys, add `encode` to the first rule.
    schema.incompatible
    A warning: the new values don't satisfy the schema from before the change, so the code that still runs may reject them. \
    Unknown names don't count, and `[allow-prune]` doesn't waive it.
    Widen the schema in one commit, deploy the code, and then change the value in another.
    schema.type
    A value doesn't have the schema's `type`. `1.0` and `1e3` are integers, and `"1"` is a \
    string.
    Use the required type. Omit an absent key, since null is a value to the schema.
    schema.value
    A value is not allowed by `enum` or `const`.
    Use one of the values in the hint.
    schema.range
    A number violates `minimum`, `maximum`, `exclusiveMinimum`, `exclusiveMaximum` or \
    `multipleOf`. The comparison is exact, even above 2^53.
    Fix the number.
    schema.length
    A string, list or map violates `minLength`, `maxLength`, `minItems`, `maxItems`, \
    `minProperties` or `maxProperties`. String lengths count Unicode characters.
    Shorten or extend it.
    schema.pattern
    A string doesn't match `pattern`, an unanchored ECMA-262 regular expression.
    Change the string to match.
    schema.format
    A string doesn't have the required `format`, such as a date, host name or URI. For a \
    format beyond the schema's own draft, such as `cidr`, a violation that is already live is only a warning, unless you set `formats: enforce`.
    Follow the example in the hint.
    schema.items
    A list violates `uniqueItems` or `contains`, or has more items than the schema allows.
    Remove the reported item, or add the missing one.
    schema.unknown-key
    A map has a key that `additionalProperties`, `unevaluatedProperties`, `propertyNames` or a \
    `false` schema forbids.
    Fix the key, or add it to the schema.
    schema.missing-key
    A map lacks a key listed in `required` or `dependentRequired`. Explicit nulls and inherited \
    values count as present.
    Add the key.
    schema.mismatch
    A value matches no alternative of `anyOf` or `oneOf`, several of `oneOf`, or the schema \
    under `not`. If one alternative was clearly intended, its errors are reported instead.
    The hint lists what each alternative requires.
    schema.invalid
    The schema itself is invalid for its draft.
    Fix the reported line of the schema.
    schema.unknown
    A schema doesn't exist, or a `$ref` can't be resolved within the repository. Schemas are \
    never downloaded.
    Fix the name, or add the schema to the repository.
    schema.draft
    The schema uses an unsupported draft or vocabulary.
    Use 2020-12, 2019-09 or draft-07, and declare it in `$schema`.
    schema.keyword
    A warning: a schema has an unknown keyword that resembles a real one, or an unknown `format`, so it checks nothing.
    Fix the spelling, or state the rule with another keyword.
    schema.unchecked
    A note: a file names its schema by a URL that no schema of the repository has as its `$id`. \
    It is a warning if SOPS has encrypted `$schema`, or if a change moves keys to a file that \
    their rule doesn't match, or adds one that a rule misses by its extension. The file is not validated against that schema.
    Keep a copy of the schema in the repository; nothing is ever fetched. For a SOPS file, name \
    it under `files`.
    flag.invalid
    A feature flag is malformed or can't be evaluated: an evaluator, variant or operator is \
    unknown, or a rule has two operators after layers are merged. An evaluator from outside the \
    flag's directory is a warning.
    Fix the flag. To publish the file anyway, set `checkFlags: false` in its rule under `files`.
    flag.duplicate
    A warning: two files in one directory define the same flag in the same flag set, so \
    `configsync flags` rejects the directory.
    Rename one flag, or give each file its own `metadata.flagSetId`.
    """
}
