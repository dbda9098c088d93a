"""One service for gunicorn (`wsgi`) and uvicorn (`asgi`). A request waits for another worker's."""

import os
import sys
import time
from pathlib import Path

import configsync
import fastapi
import flask
import pydantic
import uvicorn

Settings = pydantic.create_model("Settings", version=(str, ...), size=(int, ...))
settings = configsync.follow("/production/api/", Settings.model_validate, timeout=None)


def respond() -> dict[str, str]:
    """Returns the version that the worker had when the request arrived."""
    version = settings.current.version
    arrivals = Path(os.environ["ARRIVALS"])
    (arrivals / str(os.getpid())).touch()
    while len(list(arrivals.iterdir())) < 2:
        time.sleep(0.05)
    return {"version": version}


async def respond_blocking_the_loop() -> dict[str, str]:
    """Leaves the next request to the other worker."""
    return respond()


wsgi = flask.Flask(__name__)
wsgi.get("/")(respond)
asgi = fastapi.FastAPI(lifespan=settings.lifespan)
asgi.get("/")(respond_blocking_the_loop)

if __name__ == "__main__":
    # The master follows, and each worker imports this file twice.
    uvicorn.run("webapp:asgi", port=int(sys.argv[1]), workers=2, timeout_worker_healthcheck=600)
