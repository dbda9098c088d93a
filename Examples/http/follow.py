"""Usage: python3 follow.py http://127.0.0.1:2391/config/v1/production/api/ [URL...].

Examples/README.md lists the environment variables.
"""

import base64
import gzip
import json
import os
import random
import signal
import socket
import ssl
import sys
import tempfile
import time
import zlib
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote, urlsplit

# Pauses between polls in seconds, before jitter. A canary that is silent for long has crashed.
MIN_PAUSE, MAX_CANARY_PAUSE, MAX_PAUSE = 0.25, 1.0, 5.0
REQUEST_ERRORS = (OSError, HTTPException, ValueError, EOFError, zlib.error)
INSTANCE = os.getenv("INSTANCE") or f"{socket.gethostname()}:{os.getpid()}"
SAVED_COPY = os.getenv("SAVED_COPY", "")


class Config(NamedTuple):
    """The service's settings."""

    version: str
    pool_size: int


def decode(body: bytes) -> Config:
    """Returns a valid configuration, or raises a ValueError that quotes no secret."""
    match json.loads(body):
        case {"version": str(version), "pool": {"size": size}}:
            if version and type(size) is int and 1 <= size <= 1000:
                return Config(version, size)
    raise ValueError("version must be a string, and pool.size an integer from 1 to 1000")


class Follower:
    """Keeps `config` current. Each request acknowledges the previous response."""

    def __init__(self) -> None:
        self.config: Config | None = None  # The service reads this once per unit of work.
        self.headers = {"Configsync-Instance": INSTANCE, "Configsync-Using": ""}
        self.unsaved: bytes | None = None
        self.is_canary = False

    def run(self, urls: list[str]) -> None:
        """Polls until an exception, and reports any but KeyboardInterrupt as a crash."""
        index, pause, outcome = 0, MIN_PAUSE, {"Configsync-Exit": "failure"}
        try:
            self._restore()
            while True:
                try:
                    is_current, pause = self._poll(urls[index]), MIN_PAUSE
                except REQUEST_ERRORS as error:
                    print(f"poll failed: {urls[index]}: {error}", flush=True)
                    is_current = False
                    pause = min(2 * pause, MAX_CANARY_PAUSE if self.is_canary else MAX_PAUSE)
                time.sleep(random.uniform(pause, 2 * pause))
                if not is_current:
                    index = (index + 1) % len(urls)
        except KeyboardInterrupt:
            outcome = {}
        finally:
            with suppress(*REQUEST_ERRORS):  # If this fails, the instance's record expires.
                send("DELETE", urls[index], self.headers | outcome, timeout=5)

    def _poll(self, url: str) -> bool:
        """Waits for a new version. Returns False if the relay is stale."""
        reply, body = send("GET", url, self.headers, timeout=60)
        etag, revision = reply.getheader("ETag"), reply.getheader("Configsync-Revision", "0")
        if reply.status not in (200, 304) or not etag:
            detail = body[:200].decode(errors="replace") if reply.status >= 400 else "without ETag"
            raise HTTPException(f"{reply.status} {detail.strip()}")
        seen = self.headers.get("Configsync-Seen")
        headers = self.headers | {"If-None-Match": etag, "Configsync-Seen": etag}
        # A 304 may announce a promotion. Only a 200 may lower the revision, after a restore.
        if reply.status == 200 or int(revision) > int(headers.get("Configsync-Revision", "0")):
            headers["Configsync-Revision"] = revision
        if reply.status == 200 and etag != seen:  # A cache may repeat a response.
            try:
                self._use(body, "accepted")
                self.unsaved, headers["Configsync-Using"] = body, etag
                headers.pop("Configsync-Reason", None)
            except ValueError as error:
                self.unsaved, headers["Configsync-Reason"] = None, quote(str(error))
                print(f"rejected: {error}", flush=True)
        elif headers["Configsync-Using"] == seen:  # A 304 may respell the ETag.
            headers["Configsync-Using"] = etag
        self.headers = headers  # A signal must not find half an acknowledgement.
        self.is_canary = "Configsync-Candidate" in reply.headers
        if SAVED_COPY and self.unsaved and not self.is_canary:
            try:
                save(f"{revision}\n".encode() + self.unsaved)
                self.unsaved = None
            except OSError as error:
                print(f"save failed: {error}", flush=True)
        return "Configsync-Stale" not in reply.headers

    def _use(self, body: bytes, event: str) -> None:
        self.config = config = decode(body)
        print(f"{event}: version {config.version}, pool.size {config.pool_size}", flush=True)

    def _restore(self) -> None:
        """Loads the saved copy. It has no ETag, so that the relay recognizes a restart."""
        if not SAVED_COPY:
            return
        try:
            line, _, body = Path(SAVED_COPY).read_bytes().partition(b"\n")
            if not line.isdigit():
                raise ValueError("the first line is not a revision")
            self._use(body, "restored")
            self.headers["Configsync-Revision"] = line.decode()
        except (OSError, ValueError) as error:
            print(f"no saved copy: {error}", flush=True)


def save(content: bytes) -> None:
    """Replaces the saved copy atomically, with mode 0600."""
    descriptor, temporary = tempfile.mkstemp(dir=Path(SAVED_COPY).parent)
    try:
        with open(descriptor, "wb") as file:
            file.write(content)
            file.flush()
            os.fsync(file)
        os.replace(temporary, SAVED_COPY)
    finally:
        Path(temporary).unlink(missing_ok=True)


def send(
    method: str, url: str, headers: dict[str, str], timeout: float
) -> tuple[HTTPResponse, bytes]:
    """Sends a request on a new connection, so that renewed credentials take effect."""
    headers = headers | {"Accept-Encoding": "gzip"}
    token_file = os.getenv("TOKEN_FILE")
    if token := Path(token_file).read_text() if token_file else os.getenv("TOKEN"):
        headers["Authorization"] = f"Bearer {token.strip()}"
    elif user := os.getenv("RELAY_USER"):
        login = f"{user}:{os.getenv('RELAY_PASSWORD', '')}"
        headers["Authorization"] = f"Basic {base64.b64encode(login.encode()).decode()}"
    parts = urlsplit(url)
    if parts.scheme == "http":
        connection = HTTPConnection(parts.netloc, timeout=5)
    else:
        tls = ssl.create_default_context(cafile=os.getenv("CA_FILE"))
        if certificate := os.getenv("CERT_FILE"):
            tls.load_cert_chain(certificate, os.getenv("KEY_FILE"))
        connection = HTTPSConnection(parts.netloc, timeout=5, context=tls)
    with closing(connection):
        connection.request(method, f"{parts.path}?wait=50s", headers=headers)
        connection.sock.settimeout(timeout)
        reply = connection.getresponse()
        body = reply.read()
    return reply, gzip.decompress(body) if reply.getheader("Content-Encoding") == "gzip" else body


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("usage: follow.py URL...")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    Follower().run(sys.argv[1:])
