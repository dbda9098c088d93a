"""One service for WSGI and ASGI servers, without a framework."""

import os
from collections.abc import Awaitable, Callable
from typing import Any

import configsync

Message = dict[str, Any]

settings = configsync.follow("/production/api/", lambda keys: str(keys["version"]), timeout=None)


def wsgi(environ: object, respond: Callable[..., object]) -> list[bytes]:
    """Responds with the version and the worker's PID."""
    respond("200 OK", [])
    return [f"{settings.current} {os.getpid()}".encode()]


async def asgi(
    scope: Message,
    receive: Callable[[], Awaitable[Message]],
    send: Callable[[Message], Awaitable[None]],
) -> None:
    """Responds like `wsgi`, and enters the library's lifespan."""
    if scope["type"] == "http":
        await send({"type": "http.response.start", "status": 200})
        await send({"type": "http.response.body", "body": wsgi(None, lambda *_: None)[0]})
        return
    await receive()
    async with settings.lifespan(None):
        await send({"type": "lifespan.startup.complete"})
        await receive()
    await send({"type": "lifespan.shutdown.complete"})
