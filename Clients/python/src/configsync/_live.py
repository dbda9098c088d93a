"""The value that a service reads, and its lifecycle in servers that fork."""

import atexit
import json
import math
import multiprocessing.util
import os
import sys
import threading
from collections import Counter
from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from typing import Any, Generic, Self, TypeVar

from ._errors import Reject, reason_for
from ._follower import Follower
from ._identity import Identity
from ._local_file import LocalFile
from ._relays import Relays
from ._saved_copy import SavedCopy

T = TypeVar("T")

# The sources that this process follows, and how many it has started for each prefix.
_sources: list[Follower | LocalFile] = []
_counts: Counter[str] = Counter()


class Live(Generic[T]):
    """A configuration that is replaced as a whole after each valid commit."""

    current: T
    """The latest valid value. Read it once per request, since the next read may give another."""

    started_from_copy: bool = False
    """True if no relay had a valid version at the start."""

    _source: Follower | LocalFile | None = None

    def close(self, *, failed: bool = False) -> None:
        """Stops following, and signs off. With `failed`, a canary fails its rollout."""
        _close(self._source, failed=failed)

    def __enter__(self) -> Self:
        """Returns the object, which is closed at the end of the block."""
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        """Signs off, and reports an exception as a crash."""
        self.close(failed=_is_failure(error))

    @asynccontextmanager
    async def lifespan(self, app: object) -> AsyncIterator[None]:
        """Closes all followers when an ASGI app shuts down. After SIGTERM, uvicorn skips atexit."""
        try:
            yield
        finally:
            if self._source:
                _close_all()


def fixed(value: T) -> Live[T]:
    """Returns a configuration that never changes, for unit tests."""
    live: Live[T] = Live()
    live.current = value
    return live


def follow(
    prefix: str,
    decode: Callable[[Any], T],
    *,
    on_change: Callable[[T, T], object] | None = None,
    saved_copy: str | os.PathLike[str] | None = None,
    labels: Mapping[str, str] | None = None,
    instance: str | None = None,
    timeout: float | None = 30,
    env: Mapping[str, str] | None = None,
) -> Live[T]:
    """Returns a prefix's configuration once it is valid, and keeps it current in a thread.

    Args:
        prefix: The folder of the keys, such as "/production/api/".
        decode: Turns the parsed JSON into the service's type. Any exception rejects the version.
        on_change: Gets the old and the new value before each swap, and may reject it too.
        saved_copy: A file for the last accepted version, including its secrets in plaintext.
        labels: The labels by which a rollout's steps select this instance.
        instance: The exact name of this process, instead of HOST:PID.
        timeout: The seconds to wait for a valid version, or None to wait forever.
        env: The CONFIGSYNC_ variables, instead of os.environ.

    Raises:
        Unavailable: There is no valid version.
    """
    live: Live[T] = Live()

    def accept(body: bytes) -> None:
        keys = None
        try:
            keys = json.loads(body)
            value = decode(keys)
            if on_change and hasattr(live, "current"):
                on_change(live.current, value)
        except KeyboardInterrupt:
            raise
        except BaseException as error:
            reason = reason_for(error, keys)
        else:
            live.current = value
            return
        # Outside the handler, the exception has no context that an error tracker could print.
        raise Reject(reason)

    env = os.environ if env is None else env
    folder = f"/{prefix.strip('/')}/".replace("//", "/")
    source: Follower | LocalFile
    if path := env.get("CONFIGSYNC_LOCAL_FILE"):
        source = LocalFile(path, accept)
    else:
        relays = Relays(folder, dict(env))
        _counts[folder] += 1
        identity = Identity(instance, env, labels or {}, number=_counts[folder])
        copy = SavedCopy(saved_copy, folder) if saved_copy else None
        source = Follower(relays, identity, copy, accept)
    try:
        live.started_from_copy = source.start(math.inf if timeout is None else timeout)
    except BaseException as error:
        source.close(failed=_is_failure(error))
        raise
    live._source = source
    _sources.append(source)
    _run(source)
    return live


def _run(source: Follower | LocalFile) -> None:
    threading.Thread(target=source.run, name="configsync", daemon=True).start()


def _close(source: Follower | LocalFile | None, *, failed: bool) -> None:
    if source is None:
        return
    try:
        _sources.remove(source)
    except ValueError:
        # Another call has signed off.
        return
    source.close(failed=failed)


def _close_all() -> None:
    # The interpreter stores an uncaught exception before it runs the exit handlers.
    failed = _is_failure(sys.exception() or getattr(sys, "last_value", None))
    for source in list(_sources):
        _close(source, failed=failed)


def _is_failure(error: BaseException | None) -> bool:
    return bool(error.code) if isinstance(error, SystemExit) else isinstance(error, Exception)


def _continue_in_child() -> None:
    for source in _sources:
        source.reset_after_fork()
        _run(source)


def _close_with_worker(_: object = None) -> None:
    """A process of multiprocessing skips atexit, and forgets its parent's finalizers."""
    multiprocessing.util.Finalize(None, _close_all, exitpriority=0)


atexit.register(_close_all)
if multiprocessing.parent_process():
    _close_with_worker()
multiprocessing.util.register_after_fork(_counts, _close_with_worker)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_continue_in_child)
