"""The sources that a process follows, across its forks and until its exit."""

import atexit
import multiprocessing.util
import os
import sys

from ._identity import is_importing_main
from ._multiprocessing import has_target_returned, observe_targets, on_pool_termination
from ._servers import (
    exceeds_celery_memory_limit,
    has_failed_to_boot,
    is_recycled_by_uwsgi,
    loading_gunicorn_worker,
    on_celery_child_exit,
    on_gunicorn_recycling,
    start_thread,
)
from ._sockets import disconnect_inherited
from ._source import Children, Exit, Source, is_failure

# The exit codes of a pool process that has failed or is recycled. Others mean that it was stopped.
CELERY_EXITS: dict[int | None, Exit] = {1: "failure", 155: "planned"}


class Subscription:
    """A source that has started. Unless it is a job's, a thread keeps it current."""

    def __init__(self, source: Source, *, is_job: bool) -> None:
        self.source = source
        self.is_job = is_job
        self.worker = loading_gunicorn_worker()
        # True if the parent process follows too, and so shows a restart of the whole service.
        self.is_inherited = is_importing_main()
        _open.append(self)
        _close_with_celery_child()
        on_gunicorn_recycling(_close_recycled)
        if not is_job:
            start_thread(source.run)

    def close(self, kind: Exit) -> None:
        """Stops following, and signs off unless another call has done so."""
        try:
            _open.remove(self)
        except ValueError:
            return
        self.source.close(kind)


_open: list[Subscription] = []


def close_all() -> None:
    """Signs off everywhere, and reports an exception that ends the process as a crash."""
    # The interpreter stores an uncaught exception before it runs the exit handlers. A console
    # also stores each typo, and continues.
    uncaught = None if hasattr(sys, "ps1") else getattr(sys, "last_value", None)
    if is_failure(sys.exception() or uncaught):
        _close_all("failure")
    else:
        _close_all("planned" if is_recycled_by_uwsgi() else None)


def _close_all(kind: Exit) -> None:
    for subscription in list(_open):
        if has_failed_to_boot(subscription.worker):
            subscription.close("failure")
        elif not kind and subscription.is_inherited and has_target_returned():
            subscription.close("planned")
        else:
            subscription.close(kind)


def _close_recycled() -> None:
    _close_all("planned")


def _sign_off_children(children: Children) -> None:
    for subscription in list(_open):
        if not subscription.is_job:
            subscription.source.sign_off_children(children)


def _continue_in_child() -> None:
    disconnect_inherited()
    # Only the process that has started a job knows how it ends.
    _open[:] = [subscription for subscription in _open if not subscription.is_job]
    for subscription in _open:
        subscription.source = subscription.source.for_child()
        subscription.worker = None
        subscription.is_inherited = True
        start_thread(subscription.source.run)
    on_gunicorn_recycling(_close_recycled)


def _close_with_worker(_: object = None) -> None:
    """A process of multiprocessing skips atexit, and forgets its parent's finalizers."""
    multiprocessing.util.Finalize(None, close_all, exitpriority=0)


def _close_with_celery_child() -> None:
    on_celery_child_exit(_celery_child_exits)


def _celery_child_exits(exitcode: int | None = None, **_: object) -> None:
    kind = CELERY_EXITS.get(exitcode)
    _close_all(None if kind == "planned" and exceeds_celery_memory_limit() else kind)


atexit.register(close_all)
observe_targets()
on_pool_termination(_sign_off_children)
if multiprocessing.parent_process():
    _close_with_worker()
multiprocessing.util.register_after_fork(Subscription, _close_with_worker)
if hasattr(os, "register_at_fork"):
    # A service may import Celery after it has started to follow.
    os.register_at_fork(before=_close_with_celery_child, after_in_child=_continue_in_child)
