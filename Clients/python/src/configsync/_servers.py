"""The special needs of uWSGI, gunicorn, gevent and Celery. The library imports none of them."""

import _thread
import inspect
import os
import sys
import threading
from collections.abc import Callable
from typing import Any

from ._errors import Unavailable

# With either option, uWSGI runs the handlers of os.register_at_fork.
UWSGI_FORK_OPTIONS = ("py-call-uwsgi-fork-hooks", "py-call-osafterfork")


def check_uwsgi() -> None:
    """Raises Unavailable if uWSGI would keep a worker from getting updates."""
    if not (uwsgi := _uwsgi()):
        return
    if not getattr(uwsgi, "has_threads", False):
        raise Unavailable("uWSGI's workers would never get updates: pass --enable-threads")
    will_fork = is_uwsgi_master() or (
        not uwsgi.masterpid() and not uwsgi.worker_id() and uwsgi.numproc > 1
    )
    if will_fork and not any(_is_enabled(uwsgi.opt.get(name)) for name in UWSGI_FORK_OPTIONS):
        raise Unavailable(
            "uWSGI's workers would never get updates: "
            "pass --lazy-apps or --py-call-uwsgi-fork-hooks"
        )


def is_uwsgi_master() -> bool:
    """Returns True in the process of uWSGI that only supervises workers."""
    uwsgi = _uwsgi()
    return bool(uwsgi and uwsgi.masterpid() == os.getpid())


def _uwsgi() -> Any:  # noqa: ANN401 - The server creates this module, which has no types.
    module = sys.modules.get("uwsgi")
    return module if hasattr(module, "opt") else None


def _is_enabled(option: object) -> bool:
    """Reads a flag as uWSGI does. A repeated option is a list."""
    if isinstance(option, list):
        option = option[-1]
    if isinstance(option, bytes):
        return option.lower() not in (b"false", b"off", b"no", b"0")
    return bool(option)


def start_thread(run: Callable[[], None]) -> None:
    """Runs a function in a daemon thread, or in a greenlet if gevent has patched threads."""
    monkey = sys.modules.get("gevent.monkey")
    if monkey and monkey.is_module_patched("threading"):
        # Thread.start would yield in a fork handler, while the event loop is still the parent's.
        _thread.start_new_thread(run, ())
    else:
        threading.Thread(target=run, name="configsync", daemon=True).start()


def loading_gunicorn_worker() -> object | None:
    """Returns the gunicorn worker that is importing the caller, if there is one."""
    if not (workers := sys.modules.get("gunicorn.workers.base")):
        return None
    worker_class: type = workers.Worker
    frame = inspect.currentframe()
    while frame:
        if frame.f_code.co_name == "init_process":
            worker: object = frame.f_locals.get("self")
            if isinstance(worker, worker_class):
                return worker
        frame = frame.f_back
    return None


def has_failed_to_boot(worker: object | None) -> bool:
    """Returns True if a worker exits before it has booted. gunicorn swallows that exception."""
    return bool(getattr(worker, "alive", False)) and not getattr(worker, "booted", True)


def on_celery_child_exit(receiver: Callable[..., None]) -> None:
    """Registers a receiver, once, for the end of a pool process, which skips all exit handlers."""
    if signals := sys.modules.get("celery.signals"):
        signals.worker_process_shutdown.connect(receiver, weak=False)
