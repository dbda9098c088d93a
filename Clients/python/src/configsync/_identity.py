"""The name under which a process appears in `status`, `wait` and rollouts."""

import multiprocessing
import os
import re
import socket
from collections.abc import Mapping
from contextlib import suppress

from ._errors import Unavailable
from ._servers import is_uwsgi_master

PROGRAM_NAME = re.compile(r"[A-Za-z0-9._-]{1,63}")


def declared_program(option: str | None, env: Mapping[str, str]) -> str | None:
    """Returns the program's name if it has one, or raises Unavailable."""
    name = option or env.get("CONFIGSYNC_PROGRAM") or None
    if name and not PROGRAM_NAME.fullmatch(name):
        setting = "program" if option else "CONFIGSYNC_PROGRAM"
        raise Unavailable(f"{setting} must be 1 to 63 ASCII letters, digits, '.', '_' or '-'")
    return name


def is_declared_job(option: bool | None, env: Mapping[str, str]) -> bool:
    """Returns True if the process reads its keys only once, or raises Unavailable."""
    if option is not None:
        return option
    value = env.get("CONFIGSYNC_ONCE", "").lower()
    if value not in ("1", "true", "", "0", "false"):
        raise Unavailable("CONFIGSYNC_ONCE must be 1, true, 0 or false")
    return value in ("1", "true")


def is_in_foreground() -> bool:
    """Returns True if a standard stream is a terminal that has this process in its foreground."""
    for descriptor in range(3):
        # Windows has no process groups.
        with suppress(OSError, AttributeError):
            if os.tcgetpgrp(descriptor) == os.getpgrp():
                return True
    return False


class Identity:
    """A name for each process. Workers also name their parent, and are canaries with it."""

    def __init__(
        self,
        instance: str | None,
        env: Mapping[str, str],
        *,
        labels: Mapping[str, str],
        number: int,
        program: str | None,
        is_job: bool,
        is_in_terminal: bool,
    ) -> None:
        """`number` counts the followers of one prefix in this process, from 1."""
        name = instance or env.get("CONFIGSYNC_INSTANCE") or socket.gethostname()
        self._name = name if number == 1 else f"{name}#{number}"
        self._labels = ",".join(f"{key}={value}" for key, value in labels.items())
        self._program = program
        self._is_in_terminal = is_in_terminal
        self._name_header = "Configsync-Job" if is_job else "Configsync-Instance"
        parent = _spawning_process()
        # Workers share their environment, so only a name from the code can do without a PID.
        self._owner = os.getpid() if instance and not parent else None
        self._parent = 0 if instance else parent or os.getpid()
        # uWSGI's master serves no requests, and runs no exit handler with which to sign off.
        self._unlisted = os.getpid() if is_uwsgi_master() and not is_job else None

    def headers(self, *, is_sign_off: bool = False, child: int | None = None) -> dict[str, str]:
        """Returns the headers for the current process, or for its child with that PID."""
        pid = child or os.getpid()
        headers = {"Configsync-Parent": str(self._parent)}
        if is_sign_off or pid != self._unlisted:
            headers[self._name_header] = self._name if pid == self._owner else f"{self._name}:{pid}"
        if self._program:
            headers["Configsync-Program"] = self._program
        if self._is_in_terminal:
            headers["Configsync-Terminal"] = "true"
        if self._labels:
            headers["Configsync-Labels"] = self._labels
        return headers


def _spawning_process() -> int | None:
    """Returns the PID of the process that has started this one with multiprocessing."""
    if parent := multiprocessing.parent_process():
        return parent.pid
    # That is not set yet during this import.
    return os.getppid() if is_importing_main() else None


def is_importing_main() -> bool:
    """Returns True while a new process of multiprocessing imports its parent's main module."""
    return bool(getattr(multiprocessing.current_process(), "_inheriting", False))
