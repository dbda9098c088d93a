extension FindingGuide {
  /// The guides for schemas and feature flags, in the format of `text`.
  static let validationText: String = """
    schema.type
    A value is of another type than the schema's `type` allows. `1.0` and `1e3` are integers, \
    `"1"` is a string.
    Write a value of the type that is named. A key that is meant to be absent is left out: a \
    null is a value to the schema, unless it takes away what a layer below gives.
    schema.value
    A value is not among those that `enum` or `const` allow.
    Take one of the values that the hint lists.
    schema.range
    A number is outside of `minimum`, `maximum`, `exclusiveMinimum` or `exclusiveMaximum`, or no \
    multiple of `multipleOf`. Every digit counts, above 2^53 too.
    Correct the number.
    schema.length
    A text, list or map is shorter or longer than `minLength`, `maxLength`, `minItems`, \
    `maxItems`, `minProperties` or `maxProperties` allow. A text is as long as it has Unicode \
    characters.
    Shorten it, or add what is missing.
    schema.pattern
    A text does not match the regular expression of `pattern` (ECMA-262, found anywhere unless \
    it is anchored).
    Write it as the pattern wants it.
    schema.format
    A text is not what `format` names: a date, an address, a host name, a URI, and so on. \
    Formats that are not known are ignored.
    Write it as the example in the hint.
    schema.items
    A list holds an item twice where `uniqueItems` forbids it, too few or too many of what \
    `contains` asks for, or more items than the schema has a place for.
    Remove the item that is named, or add what is missing.
    schema.unknown-key
    A map has a key that the schema does not know and does not allow: `additionalProperties`, \
    `unevaluatedProperties`, `propertyNames`, or a property whose schema is `false`.
    Correct the key, or add it to the schema.
    schema.missing-key
    A map lacks a key that `required` or `dependentRequired` asks for. A null that is written is \
    there, though it publishes nothing: let `type` forbid it. What a layer or a reference gives \
    is there, too.
    Add the key.
    schema.mismatch
    A value is valid by none of the alternatives of `anyOf` or `oneOf`, by several of `oneOf`, \
    or by what `not` excludes. If one alternative was clearly meant, what is wrong by that one \
    is reported instead.
    The hint says what each alternative wants.
    schema.invalid
    The schema itself is malformed, by the rules of its draft.
    Correct the schema at the place that is named.
    schema.unknown
    A schema that `configsync.yaml`, `$schema` or a comment names is not there, or a `$ref` \
    leads nowhere. Nothing is ever fetched: a reference names an `$id` or `$anchor` inside the \
    schema, a file at a relative path, or a schema of the repository with that `$id`.
    Correct the name, or put the schema into the repository.
    schema.draft
    The schema is written for a draft of JSON Schema that is not understood, or asks for a \
    vocabulary that is not.
    Write it for 2020-12 or draft-07, and name that in `$schema`.
    schema.keyword
    A warning: a schema has a keyword that means nothing, and is like one that does. It checks \
    nothing.
    Correct the keyword.
    schema.unchecked
    A note: a file names its schema by a URL that no schema of the repository has as its `$id`. \
    It is a warning if SOPS has encrypted `$schema`. The file is not validated against that \
    schema.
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
