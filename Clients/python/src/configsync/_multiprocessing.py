"""Observers of multiprocessing, which has no hooks for the ends of its processes."""

import functools
import multiprocessing
import os
from collections.abc import Callable
from multiprocessing.pool import Pool
from multiprocessing.process import BaseProcess

from ._source import Children, Exit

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


def on_pool_termination(sign_off: Callable[[Children], None]) -> None:
    """Registers a function that signs off the workers to which a pool sends SIGTERM.

    The signal kills a worker, or else its handler interrupts the worker's own sign-off.
    """
    original = Pool.terminate

    @functools.wraps(original)
    def terminate(self: Pool) -> None:
        # A ThreadPool has no processes.
        workers = [each for each in getattr(self, "_pool", ()) if isinstance(each, BaseProcess)]
        pids = [worker.pid for worker in workers if worker.pid and worker.exitcode is None]
        kind: Exit = "planned" if _is_idle(self) else None
        try:
            # The first sign-off counts, and a worker can't tell whether its exit is planned.
            sign_off(Children(pids, kind))
        finally:
            original(self)
        # A worker may have polled in the meantime, which has registered it again.
        context = getattr(self, "_ctx", None)
        sign_off(Children(pids, kind, bool(context and context.get_start_method() == "fork")))

    Pool.terminate = terminate  # type: ignore[method-assign]


def _is_idle(pool: Pool) -> bool:
    """Returns False if a task is unfinished. It may be one that hangs."""
    results = list(getattr(pool, "_cache", {}).values())
    return all(hasattr(result, "ready") and result.ready() for result in results)
