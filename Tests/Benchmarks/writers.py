"""Writers of made-up documents as YAML, JSON and TOML, for repository.py."""

import json
import re
from collections.abc import Callable

from documents import Document
from values import Value, Values

PLAIN = re.compile(r"[A-Za-z/][\w./@-]*(?:[ :][\w./@-]+)*", re.ASCII)
# Words that YAML 1.1 or 1.2 reads as a Boolean or null.
SPECIAL = {"true", "false", "null", "yes", "no", "on", "off", "y", "n"}


def yaml_text(document: Document) -> str:
    """Returns the document as YAML. If it has more than two values, a comment comes first."""
    lines = [f"# {document.comment}"] if len(document.values) > 2 else []
    add_yaml(lines, document.values, "")
    return "\n".join(lines) + "\n"


def add_yaml(lines: list[str], values: Values, indent: str) -> None:
    """Adds the lines of a map in block style."""
    for name, value in values.items():
        if isinstance(value, dict):
            lines.append(f"{indent}{name}:")
            add_yaml(lines, value, indent + "  ")
        elif isinstance(value, list):
            add_yaml_list(lines, name, value, indent)
        elif isinstance(value, str) and value.endswith("\n"):
            inner = indent + "  "
            lines.append(f"{indent}{name}: |\n{inner}" + value[:-1].replace("\n", "\n" + inner))
        else:
            lines.append(f"{indent}{name}: {yaml_scalar(value)}")


def add_yaml_list(lines: list[str], name: str, items: list[Value], indent: str) -> None:
    """Adds a list: of integers on one line, of other values with a line for each."""
    if all(isinstance(item, int) for item in items):
        lines.append(f"{indent}{name}: {items}")
        return
    lines.append(f"{indent}{name}:")
    for item in items:
        if isinstance(item, dict):
            members = ", ".join(f"{key}: {yaml_scalar(value)}" for key, value in item.items())
            lines.append(f"{indent}  - {{ {members} }}")
        else:
            lines.append(f"{indent}  - {yaml_scalar(item)}")


def yaml_scalar(value: Value) -> str:
    """Returns a scalar. Texts have quotes only if YAML needs them."""
    if isinstance(value, str) and PLAIN.fullmatch(value) and value not in SPECIAL:
        return value
    return json.dumps(value, ensure_ascii=False)


def json_text(document: Document) -> str:
    """Returns the document as JSON."""
    return json.dumps(document.values, indent=2, ensure_ascii=False) + "\n"


def toml_text(document: Document) -> str:
    """Returns the document as TOML."""
    lines: list[str] = []
    add_toml(lines, document.values, [])
    return "\n".join(lines) + "\n"


def add_toml(lines: list[str], values: Values, table: list[str]) -> None:
    """Adds the lines of a table, then those of the tables in it."""
    for name, value in values.items():
        if isinstance(value, str) and value.endswith("\n"):
            lines.append(f'{name} = """\n{value}"""')
        elif not isinstance(value, dict):
            lines.append(f"{name} = {json.dumps(value, ensure_ascii=False)}")
    for name, value in values.items():
        if isinstance(value, dict):
            lines.append(f"\n[{'.'.join([*table, name])}]")
            add_toml(lines, value, [*table, name])


WRITERS: dict[str, Callable[[Document], str]] = {
    "yaml": yaml_text,
    "json": json_text,
    "toml": toml_text,
}
