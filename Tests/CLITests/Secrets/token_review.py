"""A Kubernetes API that takes every token for that of the service account shop/configsync."""

import http.server
import json
import sys


class TokenReview(http.server.BaseHTTPRequestHandler):
    """The endpoint that Vault's Kubernetes auth method calls."""

    def do_POST(self) -> None:
        """Responds with a successful review."""
        self.rfile.read(int(self.headers["Content-Length"]))
        user = {"username": "system:serviceaccount:shop:configsync", "uid": "1"}
        body = json.dumps({"status": {"authenticated": True, "user": user}}).encode()
        self.send_response(201)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), TokenReview).serve_forever()
