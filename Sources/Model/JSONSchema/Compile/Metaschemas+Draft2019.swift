extension Metaschemas {
  /// The rules for a schema of 2019-09, in terms of the vocabularies that it shares with 2020-12.
  static let draft2019 = SchemaDocument(
    uri: "urn:configsync:draft-2019-09",
    root: JSONLiteral.value(
      of: #"""
        {
          "$dynamicAnchor": "meta",
          "type": ["object", "boolean"],
          "allOf": [
            {"$ref": "https://json-schema.org/draft/2020-12/meta/unevaluated"},
            {"$ref": "https://json-schema.org/draft/2020-12/meta/validation"},
            {"$ref": "https://json-schema.org/draft/2020-12/meta/meta-data"},
            {"$ref": "https://json-schema.org/draft/2020-12/meta/format-annotation"},
            {"$ref": "https://json-schema.org/draft/2020-12/meta/content"}
          ],
          "properties": {
            "$id": {"type": "string", "format": "uri-reference", "pattern": "^[^#]*#?$"},
            "$schema": {"type": "string", "format": "uri"},
            "$ref": {"type": "string", "format": "uri-reference"},
            "$anchor": {"type": "string", "pattern": "^[A-Za-z][-A-Za-z0-9.:_]*$"},
            "$recursiveRef": {"const": "#"},
            "$recursiveAnchor": {"type": "boolean"},
            "$comment": {"type": "string"},
            "items": {"anyOf": [{"$ref": "#"}, {"$ref": "#/$defs/list"}]}
          },
          "patternProperties": {
            "^(additionalItems|additionalProperties|contains|propertyNames|if|then|else|not)$": {
              "$ref": "#"
            },
            "^([$]defs|definitions|properties|patternProperties|dependentSchemas)$": {
              "type": "object",
              "additionalProperties": {"$ref": "#"}
            },
            "^(allOf|anyOf|oneOf)$": {"$ref": "#/$defs/list"}
          },
          "$defs": {"list": {"type": "array", "minItems": 1, "items": {"$ref": "#"}}}
        }
        """#))
}
