"""The file to which all consumers append their states.

A line is `TIME CONSUMER JSON`, and is valid once it ends in a newline.
"""

import json
import time
from pathlib import Path

from history import Observation

FILE = "observations"


def record(consumer: str, document: str) -> None:
    """Appends a state to the file in the working directory."""
    with open(FILE, "a") as file:
        file.write(f"{time.time()} {consumer} {''.join(document.splitlines())}\n")


def recorded(directory: Path) -> list[Observation]:
    """Returns all observations so far."""
    rows = (line.split(" ", 2) for line in (directory / FILE).read_text().split("\n")[:-1])
    return [Observation(float(moment), name, _keys(document)) for moment, name, document in rows]


def flattened(value: object, *path: str) -> dict[str, str]:
    """Returns the leaves of a document, named like the environment variables of `exec`."""
    if not isinstance(value, dict):
        return {"_".join(path).replace("/", "_").upper(): str(value)}
    return {
        key: leaf for name in value for key, leaf in flattened(value[name], *path, name).items()
    }


def _keys(document: str) -> dict[str, str]:
    try:
        return flattened(json.loads(document))
    except ValueError:
        return {"UNREADABLE": document}
