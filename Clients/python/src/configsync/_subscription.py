"""The sources that a process follows, across its forks and until its exit."""

import atexit
import functools
import multiprocessing
import os
import sys
from typing import NoReturn

from . import _process
from ._multiprocessing import on_pool_termination
from ._servers import (
    caller_frame,
    celery_worker,
    exceeds_celery_memory_limit,
    is_forked_by_subprocess,
    may_exceed_uwsgi_memory_limit,
    observe_gunicorn_worker,
    start_thread,
    uses_greenlets,
)
from ._sockets import disconnect_inherited
from ._source import Children, Exit, Source, is_failure

# The exit code of a process that Celery's pool recycles.
CELERY_RECYCLED = 155


class Subscription:
    """A source that has started. Unless it is a job's, a thread keeps it current."""

    def __init__(self, source: Source, *, is_job: bool) -> None:
        self.source = source
        self.is_job = is_job
        _open.append(self)
        observe_gunicorn_worker(_note_harm)
        if not is_job:
            start_thread(source.run)

    def close(self, kind: Exit) -> None:
        """Stops following, and signs off unless another call has done so.

        Args:
            kind: None for a clean exit.
        """
        try:
            _open.remove(self)
        except ValueError:
            return
        self.source.close(kind or _clean_exit())


_open: list[Subscription] = []
# The first sign of harm that gunicorn has seen, by PID, since a forked child inherits this.
_harm: dict[int, Exit] = {}


def close_all() -> None:
    """Signs off everywhere, and reports an exception that ends the process as a crash."""
    # The interpreter stores an uncaught exception before it runs the exit handlers. A console
    # also stores each typo, and continues.
    uncaught = None if hasattr(sys, "ps1") else getattr(sys, "last_value", None)
    _close_all("failure" if is_failure(sys.exception() or uncaught) else None)


def _close_all(kind: Exit) -> None:
    for subscription in list(_open):
        subscription.close(kind)


def _is_worker() -> bool:
    worker, _ = _process.current().lineage()
    return bool(worker)


def _clean_exit() -> Exit:
    if not _is_worker():
        return None
    return _harm.get(os.getpid(), "unhealthy" if may_exceed_uwsgi_memory_limit() else "planned")


def _note_harm(kind: Exit) -> None:
    _harm.setdefault(os.getpid(), kind)


def _exit_with(status: int) -> Exit:
    """Returns the meaning of a forked child's status."""
    if not celery_worker():
        return "failure" if status else None
    if status == CELERY_RECYCLED and exceeds_celery_memory_limit():
        return "unhealthy"
    # Any other status means that the pool has stopped the process.
    return "failure" if status == 1 else None


def _sign_off_in_exit() -> None:
    """Patches `os._exit`, with which a forked child skips all exit handlers."""
    original = os._exit

    @functools.wraps(original)
    def exit_now(status: int) -> NoReturn:
        try:
            if _open and _is_worker():
                _close_all(_exit_with(status))
        finally:
            original(status)

    os._exit = exit_now


def _sign_off_children(children: Children) -> None:
    for subscription in list(_open):
        if not subscription.is_job:
            subscription.source.sign_off_children(children)


def _prepare_fork() -> None:
    _process.prepare_fork(is_following=any(not each.is_job for each in _open))


def _continue_in_child() -> None:
    _process.renew()
    if is_forked_by_subprocess():
        _open.clear()
        return
    disconnect_inherited()
    # Only the process that has started a job knows how it ends.
    _open[:] = [subscription for subscription in _open if not subscription.is_job]
    for subscription in _open:
        subscription.source = subscription.source.for_child()
        start_thread(subscription.source.run)
        # A greenlet must not yield in a fork handler.
        if not uses_greenlets():
            subscription.source.await_report()
    if _open:
        observe_gunicorn_worker(_note_harm)


def _close_at_exit() -> None:
    """A process of multiprocessing catches its own exception, so only its status shows a crash."""
    if _spawning_frame and _spawning_frame.f_locals.get("exitcode"):
        _close_all("failure")
    # Any other process of multiprocessing is a fork, which ends in `os._exit`.
    elif _spawning_frame or not multiprocessing.parent_process():
        close_all()


# In a process that multiprocessing has spawned, this frame will hold the exit code.
_spawning_frame = caller_frame("multiprocessing.spawn", "spawn_main")
atexit.register(_close_at_exit)
_sign_off_in_exit()
on_pool_termination(_sign_off_children)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_prepare_fork, after_in_child=_continue_in_child)
