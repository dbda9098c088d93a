"""Connections to the relays."""

import base64
import gzip
import ssl
import time
import zlib
from collections.abc import Mapping
from http.client import HTTP_PORT, HTTPS_PORT, HTTPConnection, HTTPException, HTTPResponse
from pathlib import Path
from urllib.parse import quote, urlsplit

from ._errors import Unavailable
from ._sockets import Address, connect, resolve
from ._tls import client_context

# The seconds for connecting, and for each step of the TLS handshake.
CONNECT_TIMEOUT = 5.0
# The shortest timeout of a socket in seconds. With 0, it would not block at all.
MIN_TIMEOUT = 0.1
# The most addresses of one name that a round tries. A resolver may return new ones forever.
ADDRESS_LIMIT = 16
REQUEST_ERRORS = (OSError, HTTPException, ValueError, EOFError, zlib.error)


class Relays:
    """The URLs of one prefix at each relay, and the credentials for them.

    A round visits each address of each URL. A shallow copy moves independently of its original.
    """

    def __init__(self, prefix: str, env: Mapping[str, str]) -> None:
        self._env = env
        bases = env.get("CONFIGSYNC_RELAYS", "").replace(",", " ").split()
        self._urls = [f"{base.rstrip('/')}/config/v1{quote(prefix)}" for base in bases]
        if not bases:
            raise Unavailable("set CONFIGSYNC_RELAYS to a relay's URL, or CONFIGSYNC_LOCAL_FILE")
        if any(not base.startswith(("http://", "https://")) or "@" in base for base in bases):
            raise Unavailable("CONFIGSYNC_RELAYS takes http:// and https:// URLs without a login")
        self._index = 0
        # The URL's address in use, and then its untried ones. It is empty until `resolve`.
        self._addresses: tuple[Address, ...] = ()
        self._tried: tuple[Address, ...] = ()
        self._previous: tuple[Address, ...] = ()

    @property
    def url(self) -> str:
        """The URL in use."""
        return self._urls[self._index]

    @property
    def untried(self) -> int:
        """The number of addresses that follow in this round. A later URL counts as one."""
        return len(self._addresses[1:]) + len(self._urls[self._index + 1 :])

    @property
    def has_alternative(self) -> bool:
        """True if `move` leads to another address."""
        return len(self._urls) > 1 or len(self._addresses) + len(self._tried) > 1

    def move(self) -> None:
        """Moves to the URL's next address, or else to the next URL."""
        self._previous = self._addresses[:1]
        if len(self._addresses) > 1:
            self._tried += self._previous
        else:
            self._tried = ()
            self._index = (self._index + 1) % len(self._urls)
        self._addresses = ()

    def resolve(self) -> None:
        """Chooses an address after a move. It stays in use, whatever the resolver's order."""
        if self._addresses:
            return
        parts = urlsplit(self.url)
        port = parts.port or (HTTP_PORT if parts.scheme == "http" else HTTPS_PORT)
        found = resolve(parts.hostname or "", port)
        found.sort(key=lambda address: address in self._previous)
        untried = [address for address in found if address not in self._tried] or found[:1]
        self._addresses = tuple(untried[: ADDRESS_LIMIT - len(self._tried)])

    def connect(self, deadline: float) -> HTTPConnection:
        """Opens a connection. Each request has its own, so that renewed certificates count."""
        self.resolve()
        parts = urlsplit(self.url)
        tls = self._tls() if parts.scheme == "https" else None
        connection = HTTPConnection(parts.netloc)
        while True:
            timeout = min(CONNECT_TIMEOUT, _time_until(deadline))
            try:
                connection.sock = connect(self._addresses[0], timeout, tls, parts.hostname)
                return connection
            except OSError as error:
                # An instant failure is routine, as with an IPv6 address on an IPv4 network.
                if len(self._addresses) == 1 or isinstance(error, TimeoutError | ssl.SSLError):
                    raise
            self.move()
            self.resolve()

    def send(
        self, connection: HTTPConnection, method: str, headers: dict[str, str], wait: int
    ) -> None:
        """Sends a request that the relay may hold for `wait` seconds."""
        headers = headers | {"Accept-Encoding": "gzip"} | self._authorization()
        connection.request(method, f"{urlsplit(self.url).path}?wait={wait}s", headers=headers)

    def _tls(self) -> ssl.SSLContext:
        files = [self._env.get(f"CONFIGSYNC_{name}") or None for name in ("CACERT", "CERT", "KEY")]
        for path in filter(None, files):
            # Unlike the errors of ssl, this one names a missing file.
            Path(path).stat()
        return client_context(*files)

    def _authorization(self) -> dict[str, str]:
        path = self._env.get("CONFIGSYNC_TOKEN_FILE")
        token = Path(path).read_text("utf-8-sig") if path else self._env.get("CONFIGSYNC_TOKEN", "")
        if token := "".join(token.split()):
            return {"Authorization": f"Bearer {token}"}
        if login := self._env.get("CONFIGSYNC_USER"):
            if ":" not in login:
                login += ":" + self._env.get("CONFIGSYNC_PASSWORD", "")
            return {"Authorization": f"Basic {base64.b64encode(login.encode()).decode()}"}
        return {}


def receive(connection: HTTPConnection, deadline: float) -> tuple[HTTPResponse, bytes]:
    """Returns the response with its decompressed body."""
    connection.sock.settimeout(_time_until(deadline))
    response = connection.getresponse()
    body = response.read()
    is_compressed = response.getheader("Content-Encoding") == "gzip"
    return response, gzip.decompress(body) if is_compressed else body


def _time_until(deadline: float) -> float:
    return max(MIN_TIMEOUT, deadline - time.monotonic())
