"""The service of server-table.sh, for every Python server. The key `effect` decides its fate."""

import os
import signal
import sys
import time
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import configsync

Message = dict[str, Any]

labels: dict[str, str] = {"server": os.environ["SERVER_LABEL"]}
settings = configsync.follow(os.environ["PREFIX"], dict, labels=labels, timeout=None)
hoard: list[bytes] = []
if settings.current["effect"] == "startup":
    os._exit(1)


def work() -> None:
    """Handles a request or a task, and logs the version and the PID."""
    # A fork of RQ takes effect at once, which tests that it has reported by then.
    if "rq" not in sys.modules:
        time.sleep(0.5)
    keys = settings.current
    with Path(os.environ["WORK_LOG"]).open("a") as log:
        print(keys["version"], os.getpid(), file=log)
    with suppress(FileNotFoundError):
        Path(os.environ["POISON"]).unlink()
        os._exit(1)
    match keys["effect"]:
        case "crash":
            os._exit(1)
        case "kill":
            os.kill(os.getpid(), signal.SIGKILL)
        case "timeout":
            time.sleep(3600)
        case "memory":
            hoard.append(b"x" * 150_000_000)


def wsgi(environ: object, respond: Callable[..., object]) -> list[bytes]:
    """Works for gunicorn and uWSGI."""
    work()
    respond("200 OK", [])
    return []


async def asgi(
    scope: Message,
    receive: Callable[[], Awaitable[Message]],
    send: Callable[[Message], Awaitable[None]],
) -> None:
    """Works for uvicorn, and enters the library's lifespan."""
    if scope["type"] == "http":
        work()
        await send({"type": "http.response.start", "status": 200})
        await send({"type": "http.response.body"})
        return
    await receive()
    async with settings.lifespan(None):
        await send({"type": "lifespan.startup.complete"})
        await receive()
    await send({"type": "lifespan.shutdown.complete"})


if "celery" in sys.modules:
    app = sys.modules["celery"].Celery(broker=os.environ["BROKER"])
    app.task(work, name="work")
