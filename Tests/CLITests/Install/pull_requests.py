"""A fake forge with pull requests and their comments, which it also writes to a file of JSON.

usage: pull_requests.py PORT FILE FOLDER

It takes the token `canary-token` for the repository acme/config. Other paths are files of FOLDER.
As at GitHub, that token can edit any comment and can't read /user; GitLab's header can.
`app-canary-token` belongs to another account. The release `tools-1` has FOLDER's `configsync`.
So has each path under /cut-once/, whose first response is cut off.
"""

import base64
import functools
import http.server
import json
import re
import sys
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs

# More comments than fit a page come before the program's own.
comments: list[dict[str, Any]] = [{"id": number, "body": "Looks good"} for number in range(70)]
pulls: list[dict[str, Any]] = []
cut_paths: set[str] = set()
# Another user has copied the program's marker.
comments[60] |= {"body": "<!-- configsync: plan -->\nA copy", "user": {"id": 9, "login": "eve"}}
ACTIONS, APP = {"id": 1, "login": "github-actions[bot]"}, {"id": 2, "login": "app[bot]"}
HUB, LAB = "/repos/acme/config/", "/projects/acme%2Fconfig/"


def answer(call: str, query: dict[str, list[str]], body: dict[str, Any]) -> object:
    """Carries out a method and path; returns None for one that the forges lack."""
    of_request = f"({HUB}issues/7/comments|{LAB}merge_requests/7/notes)"
    if re.fullmatch(f"GET {of_request}", call):
        size = int(query["per_page"][0])
        return comments[size * (int(query["page"][0]) - 1) :][:size]
    if re.fullmatch(f"POST {of_request}", call):
        comments.append({"id": len(comments), **body})
        return comments[-1]
    if found := re.fullmatch(
        rf"(PATCH {HUB}issues/comments|PUT {LAB}merge_requests/7/notes)/(\d+)", call
    ):
        comments[int(found[2])]["body"] = body["body"]
        return comments[int(found[2])]
    if call in (f"POST {HUB}pulls", f"POST {LAB}merge_requests"):
        pulls.append(body)
        return {
            "html_url" if HUB in call else "web_url": f"https://forge.example/pull/{len(pulls)}"
        }
    if call in (f"GET {HUB}pulls", f"GET {LAB}merge_requests") and query["page"] == ["1"]:
        return [listed(number, pull) for number, pull in enumerate(pulls, 1)]
    return [] if call in (f"GET {HUB}pulls", f"GET {LAB}merge_requests") else None


def listed(number: int, pull: dict[str, Any]) -> dict[str, Any]:
    """Returns an open pull request as its provider lists it."""
    url, commit = f"https://forge.example/pull/{number}", "1" * 40
    if "source_branch" in pull:
        return {**pull, "id": number, "iid": number, "sha": commit, "web_url": url}
    head, base = {"ref": pull["head"], "sha": commit}, {"ref": pull["base"]}
    return {"id": number, "number": number, "head": head, "base": base, "html_url": url}


class Handler(http.server.SimpleHTTPRequestHandler):
    """Answers a request."""

    def serve_release(self) -> None:
        """Serves a private release, whose file is on a host that refuses any credentials."""
        asset = {"name": "configsync-linux-amd64", "id": 12}
        job = "Basic " + base64.b64encode(b"gitlab-ci-token:canary-token").decode()
        request = (self.path.removeprefix(HUB), self.headers["authorization"])
        wants_content = self.headers["accept"] == "application/octet-stream"
        if request == ("releases/tags/tools-1", "token canary-token"):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps({"assets": [{"name": "other", "id": 11}, asset]}).encode())
        elif (request == ("releases/assets/12", "token canary-token") and wants_content) or (
            request == (f"/projects/7/packages/generic/configsync/tools-1/{asset['name']}", job)
        ):
            self.send_response(302)
            self.send_header("Location", f"http://localhost:{sys.argv[1]}/configsync")
            self.end_headers()
        else:
            self.send_error(404)

    def do_GET(self) -> None:
        """Serves a file or the API."""
        if self.path.startswith((HUB + "releases/", "/projects/7/packages/")):
            self.serve_release()
            return
        if self.path.startswith("/cut-once/"):
            if self.path not in cut_paths:
                cut_paths.add(self.path)
                self.send_response(200)
                self.send_header("Content-Length", "100")
                self.end_headers()
                self.wfile.write(b"#!")
                return
            self.path = "/configsync"
        if self.path == "/configsync" and "authorization" in self.headers:
            self.send_error(400)
            return
        if not self.path.startswith((HUB, LAB, "/user", "/graphql")):
            super().do_GET()
            return
        body = json.loads(self.rfile.read(int(self.headers["content-length"] or 0)) or "{}")
        is_gitlab = self.path.startswith(LAB) or "private-token" in self.headers
        token = self.headers["private-token" if is_gitlab else "authorization"] or ""
        if not token.endswith("canary-token") or (self.path == "/user" and not is_gitlab):
            self.send_response(403)
            self.end_headers()
            return
        path, _, query = self.path.partition("?")
        account = APP if token.endswith("app-canary-token") else ACTIONS
        if path.endswith(("/comments", "/notes")):
            body["author" if is_gitlab else "user"] = account
        viewer = {"data": {"viewer": {"login": account["login"], "databaseId": account["id"]}}}
        own: dict[str, object] = {"/user": account, "/graphql": viewer}
        result = own.get(path) or answer(f"{self.command} {path}", parse_qs(query), body)
        Path(sys.argv[2]).write_text(json.dumps({"comments": comments[70:], "pulls": pulls}))
        self.send_response(404 if result is None else 200)
        self.end_headers()
        self.wfile.write(json.dumps(result).encode())

    do_POST = do_PUT = do_PATCH = do_GET


serve = functools.partial(Handler, directory=sys.argv[3])
http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), serve).serve_forever()
