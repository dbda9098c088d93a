"""Connections to the relays."""

import base64
import gzip
import ssl
import zlib
from collections.abc import Mapping
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from pathlib import Path
from urllib.parse import quote, urlsplit

from ._errors import Unavailable

CONNECT_TIMEOUT = 5.0
REQUEST_ERRORS = (OSError, HTTPException, ValueError, EOFError, zlib.error)


class Relays:
    """The URLs of one prefix at each relay, and the credentials for them."""

    def __init__(self, prefix: str, env: Mapping[str, str]) -> None:
        self._env = env
        bases = env.get("CONFIGSYNC_RELAYS", "").replace(",", " ").split()
        self._urls = [f"{base.rstrip('/')}/config/v1{quote(prefix)}" for base in bases]
        if not bases:
            raise Unavailable("set CONFIGSYNC_RELAYS to a relay's URL, or CONFIGSYNC_LOCAL_FILE")
        if any(not base.startswith(("http://", "https://")) or "@" in base for base in bases):
            raise Unavailable("CONFIGSYNC_RELAYS takes http:// and https:// URLs without a login")

    def __len__(self) -> int:
        """Returns the number of relays."""
        return len(self._urls)

    @property
    def url(self) -> str:
        """The URL in use."""
        return self._urls[0]

    def rotate(self) -> None:
        """Moves to the next relay."""
        self._urls = self._urls[1:] + self._urls[:1]

    def connect(self) -> HTTPConnection:
        """Opens a connection. Each request has its own, so that renewed certificates count."""
        parts = urlsplit(self.url)
        if parts.scheme == "http":
            connection = HTTPConnection(parts.netloc, timeout=CONNECT_TIMEOUT)
        else:
            connection = HTTPSConnection(parts.netloc, timeout=CONNECT_TIMEOUT, context=self._tls())
        connection.connect()
        return connection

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
        authorities, certificate, key = files
        context = ssl.create_default_context(cafile=authorities)
        if certificate:
            context.load_cert_chain(certificate, key, password="")
        return context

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


def receive(connection: HTTPConnection, timeout: float) -> tuple[HTTPResponse, bytes]:
    """Returns the response with its decompressed body."""
    connection.sock.settimeout(timeout)
    response = connection.getresponse()
    body = response.read()
    is_compressed = response.getheader("Content-Encoding") == "gzip"
    return response, gzip.decompress(body) if is_compressed else body
