"""A scripted relay for the tests of the Python library."""

import json
import socket
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

# The seconds after which a test that would hang fails.
PATIENCE = 240.0
SHUTDOWN_POLL_INTERVAL = 0.01


@dataclass(frozen=True)
class Request:
    """A request that the stub has received."""

    method: str
    wait: int
    headers: dict[str, str]


class Stub(ThreadingHTTPServer):
    """Serves one number as the keys, and holds a poll until that or a header changes."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.requests: list[Request] = []
        self.changed = threading.Condition()
        self.code = HTTPStatus.OK
        self.response = (1, {"Configsync-Revision": "1"})
        self.delivered: object = None
        threading.Thread(target=self.serve_forever, args=[SHUTDOWN_POLL_INTERVAL]).start()

    def publish(self, value: int, revision: int, **headers: str) -> None:
        """Changes the response. Each header gets the prefix `Configsync-`."""
        named = {f"Configsync-{name}": text for name, text in headers.items()}
        with self.changed:
            self.response = (value, named | {"Configsync-Revision": str(revision)})
            self.changed.notify_all()

    def expect(self, condition: Callable[[], object]) -> None:
        """Waits for a request at which a condition holds."""
        with self.changed:
            assert self.changed.wait_for(condition, PATIENCE)

    def last(self, header: str) -> str | None:
        """Returns a `Configsync-` header of the latest request."""
        return self.requests[-1].headers.get(f"Configsync-{header}")

    def stop(self) -> None:
        """Ends all polls, and refuses further ones without giving up the port."""
        self.shutdown()
        with suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.code = HTTPStatus.SERVICE_UNAVAILABLE
        self.publish(0, 0)


class _Handler(BaseHTTPRequestHandler):
    server: Stub

    def do_GET(self) -> None:
        stub = self.server
        with stub.changed:
            wait = self._note()
            stub.changed.wait_for(self._has_news, wait)
            stub.delivered = stub.response
            value, headers = stub.response
        is_known = self.headers["If-None-Match"] == f'"{value}"' and stub.code == HTTPStatus.OK
        with suppress(OSError):
            self.send_response(HTTPStatus.NOT_MODIFIED if is_known else stub.code)
            for name, text in (headers | {"ETag": f'"{value}"'}).items():
                self.send_header(name, text)
            self.end_headers()
            self.wfile.write(b"" if is_known else json.dumps(value).encode())

    def do_DELETE(self) -> None:
        with self.server.changed:
            self._note()
        # A released relay responds like this to a job.
        with suppress(OSError):
            self.send_error(HTTPStatus.BAD_REQUEST)

    def log_message(self, *_: object) -> None:
        pass

    def _has_news(self) -> bool:
        return self.server.response is not self.server.delivered

    def _note(self) -> int:
        wait = int(self.path.partition("?wait=")[2].removesuffix("s"))
        self.server.requests.append(Request(self.command, wait, dict(self.headers)))
        self.server.changed.notify_all()
        return wait
