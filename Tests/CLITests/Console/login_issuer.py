"""A strict fake OIDC issuer. Codes and refresh tokens work once, and a reuse ends the session.

It approves every request at once. POST /control changes `settings`, and GET /control shows `seen`.

usage: login_issuer.py PORT
"""

import base64
import hashlib
import http.server
import json
import secrets
import sys
import time
from urllib.parse import parse_qsl, unquote_plus, urlencode

import jwt
from cryptography.hazmat.primitives.asymmetric import ec

URL = f"http://127.0.0.1:{sys.argv[1]}"
CONSOLE_CREDENTIALS = ["console", "a+b%41:c d"]
DISCOVERY = {
    "issuer": URL,
    "jwks_uri": URL + "/keys",
    "scopes_supported": ["openid", "groups", "offline_access"],
    "token_endpoint_auth_methods_supported": ["client_secret_basic", "client_secret_post"],
} | {
    f"{name}_endpoint": f"{URL}/{name}"
    for name in ("authorization", "token", "device_authorization", "revocation")
}
Form = dict[str, str]
settings = {"lifetime": "3600", "key": "first"}
seen = {"refreshes": 0, "reuses": 0, "revocations": 0}
keys: dict[str, ec.EllipticCurvePrivateKey] = {}
grants: dict[str, Form] = {}


def signing_key() -> ec.EllipticCurvePrivateKey:
    """Returns the key that `settings` names."""
    return keys.setdefault(settings["key"], ec.generate_private_key(ec.SECP256R1()))


def grant(request: Form) -> str:
    """Returns a new code or refresh token for a request."""
    name = "canary-" + secrets.token_hex(8)
    grants[name] = request
    return name


def tokens(request: Form) -> Form:
    """Returns the tokens of an approved request."""
    scopes = request["scope"].split()
    claims = {
        "iss": URL,
        "aud": request["client_id"],
        "sub": "ines",
        "exp": int(time.time()) + int(settings["lifetime"]),
        "nonce": request.get("nonce", ""),
        "groups": ["payments"] if "groups" in scopes else [],
    }
    result = {"id_token": jwt.encode(claims, signing_key(), "ES256", {"kid": settings["key"]})}
    return result | ({"refresh_token": grant(request)} if "offline_access" in scopes else {})


def exchange(form: Form, authorization: str) -> Form:
    """Answers the token endpoint. Even a request with wrong credentials uses up its code."""
    name = form.get("code") or form.get("device_code") or form["refresh_token"]
    request = grants.pop(name, None)
    pair = base64.b64decode(authorization.removeprefix("Basic ")).decode().split(":")
    if form.get("client_id") != "cli" and list(map(unquote_plus, pair)) != CONSOLE_CREDENTIALS:
        return {"error": "invalid_client"}
    if "refresh_token" in form:
        seen["refreshes" if request else "reuses"] += 1
        if not request:
            grants.clear()
    if not request:
        return {"error": "invalid_grant", "error_description": f"unknown: {name}"}
    if "refresh_token" not in form:
        digest = hashlib.sha256(form["code_verifier"].encode()).digest()
        assert base64.urlsafe_b64encode(digest).decode() == request["code_challenge"] + "="
        assert form.get("redirect_uri") == request.get("redirect_uri")
    return tokens(request)


class Handler(http.server.BaseHTTPRequestHandler):
    """Answers a request."""

    def answer(self, body: object, status: int = 200, location: str = "") -> None:
        """Sends JSON."""
        self.send_response(status)
        if location:
            self.send_header("Location", location)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self) -> None:
        """Serves the keys, the sign-in page, the counters and the discovery document."""
        path, _, query = self.path.partition("?")
        if path == "/keys":
            key = json.loads(jwt.algorithms.ECAlgorithm.to_jwk(signing_key().public_key()))
            self.answer({"keys": [key | {"kid": settings["key"]}]})
        elif path == "/authorization":
            request = dict(parse_qsl(query))
            result = urlencode({"code": grant(request), "state": request["state"], "iss": URL})
            self.answer({}, 302, f"{request['redirect_uri']}?{result}")
        else:
            self.answer(seen if path == "/control" else DISCOVERY)

    def do_POST(self) -> None:
        """Serves the endpoints that take a form."""
        form = dict(parse_qsl(self.rfile.read(int(self.headers["content-length"])).decode()))
        result: Form = {}
        if self.path == "/control":
            settings.update(form)
            if "revoke" in form:
                grants.clear()
        elif self.path == "/revocation":
            del grants[form["token"]]
            seen["revocations"] += 1
        elif self.path == "/device_authorization":
            result = {"device_code": grant(form), "user_code": "ABCD-EFGH", "interval": "1"}
            result["verification_uri"] = URL + "/device"
        else:
            result = exchange(form, self.headers.get("authorization", ""))
        self.answer(result, 400 if "error" in result else 200)


http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
