"""Observers of multiprocessing, which has no hooks for the ends of its processes."""

import functools
import multiprocessing
import os
from multiprocessing.process import BaseProcess

# The PID of the process whose target has returned. A forked child inherits this variable.
_returned: set[int] = set()


def has_target_returned() -> bool:
    """Returns True in a process of multiprocessing that has finished its work."""
    return os.getpid() in _returned


def observe_targets() -> None:
    """Enables `has_target_returned`. An exit handler can't tell a return from `sys.exit`."""
    original = BaseProcess.run

    @functools.wraps(original)
    def run(self: BaseProcess) -> None:
        original(self)
        if self is multiprocessing.current_process():
            _returned.add(os.getpid())

    BaseProcess.run = run  # type: ignore[method-assign]
