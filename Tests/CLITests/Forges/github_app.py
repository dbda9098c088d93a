"""Stands in for GitHub Enterprise Server with one app, which is installed on acme/config.

usage: github_app.py PORT DIRECTORY

DIRECTORY has tls.pem, tls.key, the app's public key app.pub, and git/acme/config.git. Its file
installation.json has the `permissions` of the installation and the `seconds` that a token lasts.
With `lag`, that status refuses a token's first use, as if it had not replicated yet.
Each request is logged as a line with its status, and each refusal with its reason.
"""

import base64
import http.server
import json
import secrets
import ssl
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import jwt

HOME = Path(sys.argv[2])
APP_ID = "Iv23test"
JWT_SECONDS = 600
REPOSITORY = "/api/v3/repos/acme/config/"
tokens: dict[str, tuple[dict[str, str], float]] = {}
lagging: dict[str, int] = {}


class RefusalError(Exception):
    """A response other than 2xx, with its status and its reason as arguments."""


def allows(granted: dict[str, str], name: str, level: str) -> bool:
    """Returns true if the permissions include one at this level."""
    return granted.get(name) in {level, "write"}


def check_jwt(token: str) -> None:
    """Accepts only a current JWT of the app, with times in whole seconds."""
    try:
        claims = jwt.decode(token, (HOME / "app.pub").read_text(), ["RS256"], issuer=APP_ID)
    except jwt.InvalidTokenError as error:
        raise RefusalError(401, "invalid JWT") from error
    is_whole = isinstance(claims["iat"], int) and isinstance(claims["exp"], int)
    if not is_whole or claims["exp"] > time.time() + JWT_SECONDS:
        raise RefusalError(401, "invalid times in the JWT")


def issue(request: dict[str, Any]) -> dict[str, str]:
    """Returns a token with the requested permissions, which the installation must have."""
    installation = json.loads((HOME / "installation.json").read_text())
    wanted = request["permissions"]
    if request["repositories"] != ["config"] or not all(
        allows(installation["permissions"], *each) for each in wanted.items()
    ):
        raise RefusalError(422, "the permissions are not granted")
    token, expiry = "ghs_canary" + secrets.token_hex(), int(time.time()) + installation["seconds"]
    tokens[token] = (wanted, expiry)
    lagging[token] = installation["lag"]
    return {"token": token, "expires_at": time.strftime("%FT%TZ", time.gmtime(expiry))}


def require(token: str, name: str, level: str) -> None:
    """Accepts only an unexpired token with a permission."""
    if token not in tokens:
        raise RefusalError(401, "unknown token")
    if status := lagging.pop(token, 0):
        raise RefusalError(401 if name == "contents" else status, "not replicated")
    if tokens[token][1] < time.time():
        raise RefusalError(401, "expired token")
    if not allows(tokens[token][0], name, level):
        raise RefusalError(403, f"the token lacks {name}: {level}")


def call(method: str, path: str, token: str, body: bytes) -> object:
    """Carries out a request to the API. /revoke, which GitHub lacks, revokes all tokens."""
    match method, path.removeprefix(REPOSITORY).strip("/").split("/"):
        case "GET", ["installation"]:
            check_jwt(token)
            if not (HOME / "installation.json").exists():
                raise RefusalError(404, "not installed")
            return {"id": 7}
        case "POST", ["api", "v3", "app", "installations", "7", "access_tokens"]:
            check_jwt(token)
            return issue(json.loads(body))
        case "POST", ["statuses", _]:
            require(token, "statuses", "write")
            return {}
        case "GET", ["pulls"] | ["commits", _, "pulls"]:
            require(token, "pull_requests", "read")
            return []
        case "POST", ["pulls"]:
            require(token, "pull_requests", "write")
            return {"html_url": "https://github.example/pull/1", "number": 1}
        case "POST", ["pulls", _, "requested_reviewers"]:
            if "team_reviewers" in json.loads(body) and "members" not in tokens[token][0]:
                raise RefusalError(422, "Could not resolve to a node")
            return {}
        case "POST", ["revoke"]:
            tokens.clear()
            return {}
    raise RefusalError(404, "not found")


class Handler(http.server.BaseHTTPRequestHandler):
    """Serves the API and Git."""

    def git(self, credentials: str, body: bytes) -> tuple[str, bytes]:
        """Returns the content type and the body of git-http-backend's response."""
        user, _, token = base64.b64decode(credentials).decode().partition(":")
        level = "write" if "git-receive-pack" in self.path else "read"
        require(token if user == "x-access-token" else "", "contents", level)
        path, _, query = self.path.partition("?")
        environment = {
            "GIT_PROJECT_ROOT": str(HOME / "git"),
            "GIT_HTTP_EXPORT_ALL": "1",
            "GIT_PROTOCOL": self.headers.get("Git-Protocol", ""),
            "HTTP_CONTENT_ENCODING": self.headers.get("Content-Encoding", ""),
            "CONTENT_TYPE": self.headers.get("Content-Type", ""),
            "REMOTE_USER": user,
            "REQUEST_METHOD": self.command,
            "PATH_INFO": path,
            "QUERY_STRING": query,
        }
        output = subprocess.check_output(["git", "http-backend"], input=body, env=environment)
        head, _, content = output.partition(b"\r\n\r\n")
        return head.decode().partition("Content-Type: ")[2].split("\r")[0], content

    def do_GET(self) -> None:
        """Responds to a request."""
        body = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        credentials = self.headers.get("Authorization", "").rpartition(" ")[2]
        path, status, reason, kind = self.path.partition("?")[0], 200, "", "application/json"
        try:
            if path.startswith("/acme/config.git/"):
                kind, content = self.git(credentials, body)
            else:
                content = json.dumps(call(self.command, path, credentials, body)).encode()
                status = 201 if self.command == "POST" else 200
        except RefusalError as refusal:
            status, reason = refusal.args
            content = json.dumps({"message": reason}).encode()
        sys.stderr.write(f"{status} {self.command} {path} {reason}\n")
        self.send_response_only(status)
        self.send_header("Date", self.date_time_string())
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    def do_POST(self) -> None:
        """Responds to a request."""
        self.do_GET()


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(HOME / "tls.pem", HOME / "tls.key")
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
server.serve_forever()
