"""Prints the reconciler's signed events.

usage: receive_events.py SECRET_FILE
"""

import hashlib
import hmac
import http.server
import json
import sys
import time
from pathlib import Path

SECRET = Path(sys.argv[1]).read_bytes().strip()
MAX_AGE_SECONDS = 300
seen: set[str] = set()


class Receiver(http.server.BaseHTTPRequestHandler):
    """Receives the requests of `configsync run --notify-url`."""

    def do_POST(self) -> None:
        """Prints an event, unless it is forged, too old or already known."""
        body = self.rfile.read(int(self.headers["Content-Length"]))
        sent = self.headers.get("X-Configsync-Timestamp", "")
        signature = self.headers.get("X-Configsync-Signature", "")
        code = hmac.new(SECRET, sent.encode() + b"." + body, hashlib.sha256).hexdigest()
        is_signed = hmac.compare_digest("sha256=" + code, signature)
        if not is_signed or abs(time.time() - int(sent)) > MAX_AGE_SECONDS:
            self.send_error(401)
            return
        event = json.loads(body)
        if event["delivery"] not in seen:
            seen.add(event["delivery"])
            print(event["text"], flush=True)
        self.send_response(204)
        self.end_headers()


http.server.HTTPServer(("127.0.0.1", 8000), Receiver).serve_forever()
