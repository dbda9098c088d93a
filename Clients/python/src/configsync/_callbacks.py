"""Calls of the service's decoder and hook, which must finish their work before they return."""

import inspect
import os
from collections.abc import Callable
from typing import Any, TypeVar

from ._errors import Reject, reason_for

T = TypeVar("T")

HOOK_ADVICE = "use a plain function that calls asyncio.run_coroutine_threadsafe(...).result()"


def refuse_async(*, decode: object = None, on_change: object = None) -> None:
    """Raises TypeError for a callback whose body would need an event loop to run."""
    if _is_async(decode):
        raise TypeError("decode can't be async: use a plain function")
    if _is_async(on_change):
        raise TypeError(f"on_change can't be async: {HOOK_ADVICE}")


def _is_async(function: object) -> bool:
    return any(
        inspect.iscoroutinefunction(callee) or inspect.isasyncgenfunction(callee)
        for callee in (function, type(function).__call__)
    )


def call_decoder(decode: Callable[[Any], T], keys: object) -> T:
    """Returns the decoded value. It may be awaitable, as some clients are, but not a coroutine."""
    value = decode(keys)
    if inspect.iscoroutine(value):
        value.close()
        raise Reject("decode returned a coroutine: use a plain function")
    return value


def call_hook(on_change: Callable[[T, T], object], old: T, new: T) -> None:
    """Runs the hook, and raises Reject if it returns with its work still to be done."""
    result = on_change(old, new)
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result) or inspect.isasyncgen(result):
        raise Reject(f"on_change returned an awaitable: {HOOK_ADVICE}")


def attempt(work: Callable[[Any], T], load: Callable[[], object] = dict) -> T:
    """Returns `work(load())`. Any error becomes a Reject that quotes no value."""
    pid = os.getpid()
    keys = None
    try:
        keys = load()
        value = work(keys)
    except KeyboardInterrupt:
        raise
    except BaseException as error:
        reason = reason_for(error, keys)
    else:
        if os.getpid() == pid:
            return value
        # A greenlet survives a fork, and the child may have a later version by now.
        reason = "the process has forked"
    # Outside the handler, the exception has no context that an error tracker could print.
    raise Reject(reason)
