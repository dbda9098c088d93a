"""A relay whose responses are files, for relay-headers.sh.

usage: scripted_relay.py PORT DIRECTORY

A request for /config/v1/NAME/ gets the `keys` and `headers` of NAME.json, or 503 without that file.
Each request appends NAME and its header `Configsync-Prefixes` to the file `requests`.
"""

import json
import sys
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import unquote

DIRECTORY = Path(sys.argv[2])


class Handler(BaseHTTPRequestHandler):
    """Responds at once, so a library polls at its shortest pause."""

    def do_GET(self) -> None:
        """Serves the file of the requested prefix."""
        name = self.path.split("/")[3]
        with (DIRECTORY / "requests").open("a") as log:
            print(name, unquote(self.headers.get("Configsync-Prefixes", "-")), file=log)
        try:
            response = json.loads((DIRECTORY / f"{name}.json").read_text())
        except FileNotFoundError:
            self.send_error(HTTPStatus.SERVICE_UNAVAILABLE)
            return
        self.send_response(HTTPStatus.OK)
        for header, value in response["headers"].items():
            self.send_header(header, value)
        self.end_headers()
        with suppress(OSError):
            self.wfile.write(json.dumps(response["keys"]).encode())


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
