"""The library's errors, and descriptions of other errors that quote no value."""

import logging
import traceback
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any

log = logging.getLogger("configsync")

# The most fields that a reason names.
FIELD_LIMIT = 10


class Reject(Exception):
    """Rejects a version. The message is logged and sent to the relay, so it must quote no value."""


class Unavailable(Exception):
    """There is no valid configuration to start with."""


def reason_for(error: BaseException, keys: object) -> str:
    """Describes an error of the service's code without its message, which may quote a secret."""
    if isinstance(error, Reject):
        return str(error)
    kind = type(error)
    if kind.__module__.startswith("pydantic") and callable(
        errors := getattr(error, "errors", None)
    ):
        fields = [f"{_field(item['loc'], keys)}: {item['type']}" for item in errors()]
        return ", ".join(fields[:FIELD_LIMIT])
    frame = traceback.extract_tb(error.__traceback__)[-1]
    return f"{kind.__name__} at {Path(frame.filename).name}:{frame.lineno}"


def _field(path: Iterable[str | int], keys: object) -> str:
    """Ends the path where it enters a string, which may be a secret with JSON in it."""
    names = []
    node: Any = keys
    for name in path:
        if not isinstance(node, dict | list):
            break
        names.append(str(name))
        # A missing field, or the branch of a union.
        with suppress(LookupError, TypeError):
            node = node[name]  # type: ignore[index]
    return ".".join(names)
