"""A fake issuer of OpenID Connect that insists on PKCE. Its page has a link for each outcome.

usage: issuer.py PORT
"""

import base64
import hashlib
import http.server
import json
import sys
import time
from urllib.parse import parse_qsl

import jwt
from cryptography.hazmat.primitives.asymmetric import rsa

URL = f"http://localhost:{sys.argv[1]}"
KEY = rsa.generate_private_key(65537, 2048)
OUTCOMES = {
    "right": {},
    "nonce": {"nonce": "x"},
    "audience": {"aud": "x"},
    "stranger": {"sub": "x"},
}
asked: dict[str, str] = {}


class Handler(http.server.BaseHTTPRequestHandler):
    """Answers a request."""

    def answer(self, body: object) -> None:
        """Sends a page or JSON."""
        self.send_response(200)
        self.send_header(
            "Content-Type", "text/html" if isinstance(body, str) else "application/json"
        )
        self.end_headers()
        self.wfile.write((body if isinstance(body, str) else json.dumps(body)).encode())

    def do_GET(self) -> None:
        """Serves the keys, the page and the configuration."""
        path, _, query = self.path.partition("?")
        if path == "/keys":
            self.answer(
                {"keys": [json.loads(jwt.algorithms.RSAAlgorithm.to_jwk(KEY.public_key()))]}
            )
        elif path == "/page":
            asked.update(parse_qsl(query))
            links = {code: f"code={code}&state={asked['state']}" for code in OUTCOMES}
            links["state"] = "code=right&state=x"
            self.answer(
                " ".join(
                    f'<a href="{asked["redirect_uri"]}?{to}">{name}</a>'
                    for name, to in links.items()
                )
            )
        else:
            self.answer(
                {"issuer": URL, "authorization_endpoint": URL + "/page", "token_endpoint": URL}
            )

    def do_POST(self) -> None:
        """Gives a token for a code."""
        form = dict(parse_qsl(self.rfile.read(int(self.headers["content-length"])).decode()))
        digest = hashlib.sha256(form["code_verifier"].encode()).digest()
        assert base64.urlsafe_b64encode(digest).decode() == asked["code_challenge"] + "="
        assert form["redirect_uri"] == asked["redirect_uri"]
        claims = {"iss": URL, "aud": "console", "sub": "ines", "nonce": asked["nonce"]}
        claims |= OUTCOMES[form["code"]]
        self.answer({"id_token": jwt.encode({**claims, "exp": time.time() + 3600}, KEY, "RS256")})


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
