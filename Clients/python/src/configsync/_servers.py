"""The special needs of uWSGI, gunicorn, gevent and Celery. The library imports none of them."""

import _thread
import os
import sys
import threading
from collections.abc import Callable
from types import FrameType
from typing import Any

from ._errors import Unavailable
from ._source import Exit, is_failure

# With either option, uWSGI runs the handlers of os.register_at_fork.
UWSGI_FORK_OPTIONS = ("py-call-uwsgi-fork-hooks", "py-call-osafterfork")
UWSGI_MEMORY_OPTIONS = ("reload-on-rss", "reload-on-as", "reload-on-uss", "reload-on-pss")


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


def supervisor() -> int | None:
    """Returns the master's PID in a worker of gunicorn, uWSGI or Celery's pool."""
    if uwsgi := _uwsgi():
        # Without a master, the first worker forks the others.
        master = uwsgi.masterpid() or (os.getppid() if uwsgi.worker_id() > 1 else os.getpid())
        return None if master == os.getpid() else int(master)
    return os.getppid() if _gunicorn_worker() or celery_worker() else None


def may_exceed_uwsgi_memory_limit() -> bool:
    """Returns True in a worker that has a memory limit, and has not served its `max-requests`."""
    uwsgi = _uwsgi()
    if not uwsgi or not any(_is_enabled(uwsgi.opt.get(name)) for name in UWSGI_MEMORY_OPTIONS):
        return False
    limit = _last(uwsgi.opt.get("max-requests"))
    if not isinstance(limit, bytes) or not limit.isdigit():
        return True
    own = (worker for worker in uwsgi.workers() if worker["pid"] == os.getpid())
    return not any(0 < int(limit) <= worker["delta_requests"] for worker in own)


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


def uses_greenlets() -> bool:
    """Returns True if gevent has patched threads."""
    monkey = sys.modules.get("gevent.monkey")
    return bool(monkey and monkey.is_module_patched("threading"))


def start_thread(run: Callable[[], None]) -> None:
    """Runs a function in a daemon thread, or in a greenlet if gevent has patched threads."""
    if uses_greenlets():
        # Thread.start would yield in a fork handler, while the event loop is still the parent's.
        _thread.start_new_thread(run, ())
    else:
        threading.Thread(target=run, name="configsync", daemon=True).start()


def _gunicorn_worker() -> Any:  # noqa: ANN401 - It is foreign.
    """Returns the worker in the process that gunicorn's master has forked for it."""
    worker = _caller_variable("gunicorn.arbiter", "spawn_worker", "worker")
    return worker if worker and worker.ppid == os.getppid() else None


def observe_gunicorn_worker(receiver: Callable[[Exit], None]) -> None:
    """Registers a receiver for this worker's timeout or crash, which no exit handler can see."""
    if not (worker := _gunicorn_worker()):
        return
    original_abort, original_exit = worker.cfg.worker_abort, worker.cfg.worker_exit

    def worker_abort(aborted: object) -> None:
        receiver("unhealthy")
        original_abort(aborted)

    # gunicorn has turned any exception into SystemExit by now.
    def worker_exit(server: object, exiting: object) -> None:
        if is_failure(sys.exception()) or (worker.alive and not worker.booted):
            receiver("failure")
        original_exit(server, exiting)

    worker.cfg.set("worker_abort", worker_abort)
    worker.cfg.set("worker_exit", worker_exit)


def is_forked_by_subprocess() -> bool:
    """Returns True in the child that runs a `preexec_fn`, and then another program."""
    return _caller_variable("subprocess", "_execute_child", "preexec_fn") is not None


def caller_frame(module: str, function: str) -> FrameType | None:
    """Returns the frame of a function on this thread's stack, or else on the main thread's."""
    main = sys._current_frames().get(threading.main_thread().ident or 0)
    for start in sys._getframe(), main:
        frame = start
        while frame:
            if (frame.f_globals.get("__name__"), frame.f_code.co_name) == (module, function):
                return frame
            frame = frame.f_back
    return None


def _caller_variable(module: str, function: str, name: str) -> Any:  # noqa: ANN401 - It is foreign.
    """Returns a local variable of a function on the stack, or None."""
    frame = caller_frame(module, function)
    return frame.f_locals.get(name) if frame else None


def celery_worker() -> object | None:
    """Returns the worker in a process of Celery's pool."""
    pool = sys.modules.get("billiard.pool")
    process = sys.modules["billiard"].current_process() if pool else None
    target: object = getattr(process, "_target", None)
    is_own = pool and isinstance(target, pool.Worker) and getattr(process, "pid", 0) == os.getpid()
    return target if is_own else None


def exceeds_celery_memory_limit() -> bool:
    """Returns True if this pool process is recycled for its memory, which a value may cause."""
    limit = getattr(celery_worker(), "max_memory_per_child", None)
    return bool(limit and sys.modules["billiard.compat"].mem_rss() > limit)
