"""The sources that a process follows, across its forks and until its exit."""

import atexit
import multiprocessing.util
import os
import sys

from ._servers import (
    has_failed_to_boot,
    loading_gunicorn_worker,
    on_celery_child_exit,
    start_thread,
)
from ._sockets import disconnect_inherited
from ._source import Source, is_failure

# A pool process has other nonzero exit codes for being recycled or told to stop.
CELERY_FAILURE = 1


class Subscription:
    """A source that has started. Unless it is a job's, a thread keeps it current."""

    def __init__(self, source: Source, *, is_job: bool) -> None:
        self.source = source
        self.is_job = is_job
        self.worker = loading_gunicorn_worker()
        _open.append(self)
        _close_with_celery_child()
        if not is_job:
            start_thread(source.run)

    def close(self, *, failed: bool) -> None:
        """Stops following, and signs off unless another call has done so."""
        try:
            _open.remove(self)
        except ValueError:
            return
        self.source.close(failed=failed)


_open: list[Subscription] = []


def close_all() -> None:
    """Signs off everywhere, and reports an exception that ends the process as a crash."""
    # The interpreter stores an uncaught exception before it runs the exit handlers. A console
    # also stores each typo, and continues.
    uncaught = None if hasattr(sys, "ps1") else getattr(sys, "last_value", None)
    _close_all(failed=is_failure(sys.exception() or uncaught))


def _close_all(*, failed: bool) -> None:
    for subscription in list(_open):
        subscription.close(failed=failed or has_failed_to_boot(subscription.worker))


def _continue_in_child() -> None:
    disconnect_inherited()
    # Only the process that has started a job knows how it ends.
    _open[:] = [subscription for subscription in _open if not subscription.is_job]
    for subscription in _open:
        subscription.source = subscription.source.for_child()
        subscription.worker = None
        start_thread(subscription.source.run)


def _close_with_worker(_: object = None) -> None:
    """A process of multiprocessing skips atexit, and forgets its parent's finalizers."""
    multiprocessing.util.Finalize(None, close_all, exitpriority=0)


def _close_with_celery_child() -> None:
    on_celery_child_exit(_celery_child_exits)


def _celery_child_exits(exitcode: int | None = None, **_: object) -> None:
    _close_all(failed=exitcode == CELERY_FAILURE)


atexit.register(close_all)
if multiprocessing.parent_process():
    _close_with_worker()
multiprocessing.util.register_after_fork(Subscription, _close_with_worker)
if hasattr(os, "register_at_fork"):
    # A service may import Celery after it has started to follow.
    os.register_at_fork(before=_close_with_celery_child, after_in_child=_continue_in_child)
