"""Reads real configuration files with parsers that are independent of configsync's."""

import json
import tomllib
from pathlib import Path

import javaproperties
import ruamel.yaml

SUFFIXES = (".yaml", ".yml", ".json", ".toml", ".properties")


def load(file: Path) -> object:
    """Returns the content of a file, without the `$schema` that configsync does not publish."""
    with file.open("rb") as stream:
        if file.suffix == ".properties":
            return javaproperties.loads(decoded(stream.read()))
        if file.suffix == ".json":
            document = json.load(stream)
        elif file.suffix == ".toml":
            document = tomllib.load(stream)
        else:
            parser = ruamel.yaml.YAML(typ="safe", pure=True)
            # YAML 1.2 has no timestamps.
            parser.constructor.add_constructor(
                "tag:yaml.org,2002:timestamp", lambda _, node: node.value
            )
            document = with_string_keys(parser.load(stream))
    if isinstance(document, dict):
        document.pop("$schema", None)
    return document


def decoded(content: bytes) -> str:
    """Decodes properties as Java's PropertyResourceBundle does."""
    try:
        return content.decode()
    except UnicodeDecodeError:
        return content.decode("latin-1")


def with_string_keys(value: object) -> object:
    """Returns YAML's value as JSON has it, where the key 404 is "404"."""
    if isinstance(value, list):
        return [with_string_keys(item) for item in value]
    if not isinstance(value, dict):
        return value
    return {
        key if isinstance(key, str) else json.dumps(key): with_string_keys(member)
        for key, member in value.items()
    }
