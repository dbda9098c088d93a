"""A fake Git forge that writes each request to a log as a line of JSON.

usage: forge.py PORT LOG [CERTIFICATE KEY]
"""

import http.server
import json
import ssl
import sys
import time

port, log = int(sys.argv[1]), sys.argv[2]
# Paths with /busy that were asked for before.
busy: set[str] = set()

HEAD, TIP, OLD_HEAD, TRIAL, OLD_TRIAL, LATER = (digit * 40 for digit in "abcdef")


def merge_request(commit: str, project: int = 1) -> dict[str, object]:
    """Returns a merge request of GitLab whose head pipeline runs on a commit."""
    pipeline = {"id": 70, "sha": commit, "project_id": project}
    return {"target_project_id": 1, "head_pipeline": pipeline}


GITLAB: dict[str, dict[str, object]] = {
    "merge_requests/1": merge_request(HEAD),
    "merge_requests/2": merge_request(TRIAL),
    "merge_requests/3": {"target_project_id": 1, "head_pipeline": None},
    "merge_requests/4": merge_request(OLD_HEAD),
    "merge_requests/5": merge_request(OLD_TRIAL),
    "merge_requests/6": merge_request(LATER),
    "merge_requests/7": merge_request(HEAD, project=2),
    f"commits/{TRIAL}": {"parent_ids": [TIP, HEAD]},
    f"commits/{OLD_HEAD}": {"parent_ids": [TIP]},
    f"commits/{OLD_TRIAL}": {"parent_ids": [TIP, OLD_HEAD]},
    f"commits/{LATER}": {"parent_ids": [HEAD]},
}


def paged(path: str) -> tuple[dict[str, str], object]:
    """Returns the headers and content of a page with the IDs 0 to 49, in a provider's manner."""
    page, items = int(path.rpartition("page=")[2]), [{"id": index} for index in range(50)]
    manners: dict[str, tuple[dict[str, str], list[object]]] = {
        "null": ({}, [items, None]),
        "holes": ({}, [[None, *items], []]),
        "small": ({"X-Total-Count": "50"}, [items[:30], items[30:]]),
        "hidden": ({"Link": '<x>; rel="next"'} if page < 3 else {}, [items[:1], [], items[1:]]),
        "repeated": ({}, [items, items]),
        "search": ({"X-Total-Count": "50"}, [{"data": items[:30]}, {"data": items[30:]}]),
    }
    headers, pages = manners[path.partition("/paged/")[2].partition("?")[0]]
    return headers, pages[page - 1]


def answer(path: str, headers: dict[str, str]) -> tuple[int, dict[str, str], str]:
    """Returns the status code, headers and body that a part of the path selects."""
    if (resource := "/".join(path.split("/")[-2:])) in GITLAB:
        return 200, {}, json.dumps(GITLAB[resource])
    if "/paged/" in path:
        fields, content = paged(path)
        return 200, fields, json.dumps(content)
    if "/busy" in path and path not in busy:
        busy.add(path)
        return 503, {"Retry-After": "0"}, "{}"
    if "/moved" in path:
        return 302, {"Location": f"http://localhost:{port}/elsewhere"}, "{}"
    if "/renamed" in path:
        return 307, {"Location": f"http://127.0.0.1:{port}/elsewhere"}, "{}"
    if "/no" in path:
        return 422, {}, "No commit found for SHA"
    if "/echo" in path:
        return 400, {}, json.dumps(headers)
    if "/denied" in path:
        return 401, {}, "{}"
    if "/exhausted" in path:
        reset = str(int(time.time()) + 90)
        return 403, {"x-ratelimit-remaining": "0", "x-ratelimit-reset": reset}, "{}"
    if "/forbidden" in path:
        body = '{"message":"Resource not accessible by integration"}'
        return 403, {"x-ratelimit-remaining": "4999"}, body
    if "/same" in path:
        # GitLab answers this if the commit already has the status.
        return 400, {}, '{"message":"Cannot transition status via :run from :running"}'
    if "/listed" in path:
        if headers.get("if-none-match") == '"one"':
            return 304, {}, ""
        pull = {"id": 1, "number": 7, "base": {"ref": "main"}, "head": {"sha": "a" * 40}}
        return 200, {"ETag": '"one"'}, json.dumps([pull])
    return 201, {}, "{}"


class Handler(http.server.BaseHTTPRequestHandler):
    """Records and answers the requests of a connection."""

    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        """Handles the request like a POST."""
        self.do_POST()

    def do_POST(self) -> None:
        """Writes the request to the log, and sends its answer."""
        body = self.rfile.read(int(self.headers["content-length"] or 0)).decode()
        headers = {name.lower(): value for name, value in self.headers.items()}
        with open(log, "a") as lines:
            lines.write(json.dumps({"path": self.path, "headers": headers, "body": body}) + "\n")
        status, fields, text = answer(self.path, headers)
        self.send_response(status)
        for name, value in fields.items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, format: str, *arguments: object) -> None:
        """Prints nothing."""


server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
if len(sys.argv) > 3:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(sys.argv[3], sys.argv[4])
    server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
