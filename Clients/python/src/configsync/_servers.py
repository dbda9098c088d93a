"""The special needs of uWSGI, gunicorn, gevent and Celery. The library imports none of them."""

import _thread
import inspect
import os
import sys
import threading
from collections.abc import Callable
from typing import Any

from ._errors import Unavailable
from ._source import is_failure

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


def is_recycled_by_uwsgi() -> bool:
    """Returns True in a worker of uWSGI that has served its `max-requests`."""
    if not (uwsgi := _uwsgi()):
        return False
    limit = _last(uwsgi.opt.get("max-requests"))
    if not isinstance(limit, bytes) or not limit.isdigit():
        return False
    own = (worker for worker in uwsgi.workers() if worker["pid"] == os.getpid())
    return any(0 < int(limit) <= worker["delta_requests"] for worker in own)


def _uwsgi() -> Any:  # noqa: ANN401 - The server creates this module, which has no types.
    module = sys.modules.get("uwsgi")
    return module if hasattr(module, "opt") else None


def _last(option: object) -> object:
    """Returns the value that uWSGI uses. A repeated option is a list."""
    return option[-1] if isinstance(option, list) else option


def _is_enabled(option: object) -> bool:
    """Reads a flag as uWSGI does."""
    option = _last(option)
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
    worker: object = _caller_variable("gunicorn.workers.base", "init_process", "self")
    return worker


def has_failed_to_boot(worker: object | None) -> bool:
    """Returns True if a worker exits before it has booted. gunicorn swallows that exception."""
    return bool(getattr(worker, "alive", False)) and not getattr(worker, "booted", True)


def on_gunicorn_recycling(receiver: Callable[[], None]) -> None:
    """Registers a receiver for this worker's clean exit after it has served its `max_requests`."""
    if not (worker := _caller_variable("gunicorn.arbiter", "spawn_worker", "worker")):
        return
    on_abort, on_exit = worker.cfg.worker_abort, worker.cfg.worker_exit
    has_timed_out = False

    # The exit code doesn't show a timeout, since a worker catches that SystemExit in a request.
    def worker_abort(aborted: object) -> None:
        nonlocal has_timed_out
        has_timed_out = True
        on_abort(aborted)

    def worker_exit(server: object, exiting: object) -> None:
        is_clean = not has_timed_out and not is_failure(sys.exception())
        if is_clean and worker.nr >= worker.max_requests:
            receiver()
        on_exit(server, exiting)

    worker.cfg.set("worker_abort", worker_abort)
    worker.cfg.set("worker_exit", worker_exit)


def _caller_variable(module: str, function: str, name: str) -> Any:  # noqa: ANN401 - It is foreign.
    """Returns a local variable of a function on the stack, or None."""
    frame = inspect.currentframe()
    while frame:
        if (frame.f_globals.get("__name__"), frame.f_code.co_name) == (module, function):
            return frame.f_locals.get(name)
        frame = frame.f_back
    return None


def on_celery_child_exit(receiver: Callable[..., None]) -> None:
    """Registers a receiver, once, for the end of a pool process, which skips all exit handlers."""
    if signals := sys.modules.get("celery.signals"):
        signals.worker_process_shutdown.connect(receiver, weak=False)


def exceeds_celery_memory_limit() -> bool:
    """Returns True if this pool process is recycled for its memory, which a value may cause."""
    billiard = sys.modules["billiard"]
    worker = getattr(billiard.current_process(), "_target", None)
    limit = getattr(worker, "max_memory_per_child", None)
    return bool(limit and sys.modules["billiard.compat"].mem_rss() > limit)
