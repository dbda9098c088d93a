"""A stand-in for the pull requests, reviews, teams and statuses of GitHub or GitLab.

usage: reviews.py PORT github|gitlab REPOSITORY

It serves acme/config, whose team acme/platform has ada. People act with POST /act/VERB/ARGUMENT...

GitHub's behavior is that of its REST reference, version 2022-11-28. It moves an approval's commit
when the branch is updated, as its users report. GitLab's is that of its source, version 18.5:
`MergeRequest.by_related_commit_sha`, `MergeStrategies::FromSourceBranch`, `ThrottledTouch`,
`MergeRequestPolicy` and `Ci::CreateCommitStatusService`.
"""

import http.server
import json
import re
import sys
import threading
import time
from typing import Any
from urllib.parse import parse_qs, unquote

from pulls import Pull, Repository, stamp

GITLAB = sys.argv[2] == "gitlab"
ROOT = "/projects/acme%2Fconfig" if GITLAB else "/repos/acme/config"
USERS = ["ada", "bob", "cy", "bot"]
repository = Repository(sys.argv[3], is_gitlab=GITLAB)
teams = {"acme/platform": ["ada"]}
statuses: dict[str, dict[str, str]] = {}
readers: set[str] = set()
# `early` counts the requests for pull requests before `resumes`, the end of a rate limit's pause.
state = {"requests": 0, "down": 0, "activity": 1, "resumes": 0, "early": 0}
PAUSE_SECONDS = 8
lock = threading.Lock()


class Refusal(Exception):
    """An error response, with its status and message."""


def user(name: str) -> dict[str, Any]:
    """Returns an account."""
    names = {"username": name, "state": "active"} if GITLAB else {"login": name}
    return {"id": USERS.index(name), **names}


def described(pull: Pull, *, is_whole: bool = False) -> dict[str, Any]:
    """Returns a pull request. A list of GitHub lacks the merger."""
    last = pull.landed[-1] if pull.merged else None
    merger = user(pull.merger) if pull.merged else None
    item = {"id": pull.number, "title": "Change", "updated_at": stamp(pull.updated)}
    item |= {"merged_at": stamp(pull.merged)}
    if not GITLAB:
        item |= {"number": pull.number, "user": user(pull.by), "html_url": "https://forge.example"}
        item |= {"base": {"ref": pull.base}, "head": {"ref": pull.branch, "sha": pull.head}}
        # An open pull request has the commit of its test merge there.
        item |= {"merge_commit_sha": last or pull.head, "stack": pull.stack}
        return item | ({"merged_by": merger} if is_whole else {})
    item |= {"iid": pull.number, "author": user(pull.by), "web_url": "https://forge.example"}
    item |= {"target_branch": pull.base, "source_branch": pull.branch, "sha": pull.head}
    pipeline = pull.pipeline or pull.number
    item |= {"merge_user": merger, "head_pipeline": {"id": pipeline, "sha": pull.head}}
    # A fast-forward has neither field.
    field = {"merge": "merge_commit_sha", "squash": "squash_commit_sha"}.get(pull.method)
    return item | ({field: last} if field else {})


def associated(commit: str) -> list[dict[str, Any]]:
    """Returns the pull requests of a commit. After a rebase, GitLab knows only the last one."""
    return [
        described(pull)
        for pull in repository.pulls
        if commit in (pull.landed[-1:] if GITLAB else pull.landed) + repository.proposed(pull)
    ]


def commits(pull: Pull) -> list[dict[str, Any]]:
    """Returns the commits of a pull request."""
    lines = repository.git("log", "--no-walk", "--format=%H %ae %aI %P", *repository.proposed(pull))
    return [
        {"id": sha, "author_email": email, "authored_date": date, "parent_ids": parents}
        if GITLAB
        else {"sha": sha, "commit": {"author": {"email": email, "date": date}}}
        | {"parents": [{"sha": parent} for parent in parents]}
        for sha, email, date, *parents in map(str.split, lines.splitlines())
    ]


def approvals(pull: Pull) -> dict[str, Any]:
    """Returns GitLab's approvals, which name no commit."""
    latest = {review.by: review for review in pull.reviews if review.state != "COMMENTED"}
    approved = [review for review in latest.values() if review.state == "APPROVED"]
    return {"approved_by": [{"user": user(r.by), "approved_at": stamp(r.time)} for r in approved]}


def part(pull: Pull, name: str) -> object:
    """Returns a resource below a pull request."""
    if name == "commits":
        return commits(pull)
    if pull.error == http.HTTPStatus.TOO_MANY_REQUESTS:
        pull.error, state["resumes"] = 0, int(time.time()) + PAUSE_SECONDS
        raise Refusal(429, "rate limit")
    if pull.error:
        raise Refusal(pull.error, "failed")
    if name == "approvals":
        return approvals(pull)
    lists: dict[str, list[dict[str, Any]]] = {
        "reviews": [
            {"user": user(r.by), "state": r.state, "commit_id": r.head}
            | {"submitted_at": stamp(r.time)}
            for r in pull.reviews
        ],
        "events": [{"event": event, "created_at": stamp(at)} for event, at in pull.events],
        "versions": [
            {"head_commit_sha": v.head, "base_commit_sha": v.base, "created_at": stamp(v.time)}
            for v in pull.versions
        ],
    }
    return [{"id": index, **item} for index, item in enumerate(lists[name])]


def activity(reference: str) -> list[dict[str, Any]]:
    """Returns the pushes to a branch at GitHub, latest first."""
    if not state["activity"]:
        raise Refusal(403, "Resource not accessible by personal access token")
    pulls = [pull for pull in repository.pulls if f"refs/heads/{pull.branch}" == reference]
    versions = sorted((v for pull in pulls for v in pull.versions), key=lambda v: -v.time)
    return [{"after": v.head, "timestamp": stamp(v.time)} for v in versions]


def access(path: str) -> dict[str, Any] | None:
    """Returns a user's role, if the path asks for one."""
    if found := re.fullmatch(ROOT + r"/collaborators/(\w+)/permission", path):
        return {"permission": "read" if found[1] in readers else "write"}
    if found := re.fullmatch(ROOT + r"/members/all/(\d+)", path):
        return {"access_level": 20 if USERS[int(found[1])] in readers else 30}
    return None


def read(path: str, query: dict[str, list[str]]) -> object:
    """Answers a GET."""
    if found := re.fullmatch(r"/(?:orgs/(.+)/teams/(.+)|groups/(.+))/members", path):
        return [user(name) for name in teams[unquote(found[3] or f"{found[1]}/{found[2]}")]]
    if path == ROOT + "/activity":
        return activity(query["ref"][0])
    if path.startswith("/users"):
        if GITLAB:
            return [user(name) for name in query["username"] if name in USERS]
        return {name: user(name) for name in USERS}[path.removeprefix("/users/")]
    match path.removeprefix(ROOT).removeprefix("/repository").split("/")[1:]:
        case []:
            return {"default_branch": "main"}
        case ["pulls" | "merge_requests"]:
            return [described(pull) for pull in repository.pulls if not pull.merged]
        case ["commits", commit, _]:
            return associated(commit)
        case [_, number]:
            return described(repository.pulls[int(number) - 1], is_whole=True)
        case [_, number, name]:
            return part(repository.pulls[int(number) - 1], name)
    raise KeyError(path)


def write(path: str, body: dict[str, Any]) -> object:
    """Answers a POST or PUT. The token belongs to bob."""
    match path.removeprefix(ROOT).split("/")[1:]:
        case ["statuses", commit]:
            if GITLAB and body["state"] == statuses.get(commit, {}).get("state") == "pending":
                raise Refusal(400, "Cannot transition status via :enqueue from :pending")
            statuses[commit] = body
        case [_]:
            return described(repository.open("bob", body.get("head") or body["source_branch"]))
        case [_, number, *_]:
            names = [USERS[index] for index in body.get("reviewer_ids", [])]
            names += body.get("reviewers", []) + body.get("team_reviewers", [])
            repository.pulls[int(number) - 1].requested += names
    return {}


def act(verb: str, *words: str) -> object:
    """Carries out the action of a person, or answers the question of a test."""
    match verb, *words:
        case "open", by, branch, base:
            return repository.open(by, branch, base).number
        case "status", commit:
            found = statuses[commit]
            return f"{found['state'].replace('failed', 'failure')}: {found.get('description')}"
        case "pipeline", commit:
            return statuses[commit].get("pipeline_id", "none")
        case "team", *members:
            teams["acme/platform"] = list(members)
        case ("remove-team",):
            teams.clear()
        case "down" | "activity", value:
            state[verb] = int(value)
        case ("requests" | "early",):
            return state[verb]
        case "access", name, level:
            (readers.add if level == "read" else readers.discard)(name)
        case "error" | "rerun", number, value:
            pull = repository.pulls[int(number) - 1]
            setattr(pull, verb.replace("rerun", "pipeline"), int(value))
            if verb == "rerun":
                del statuses[pull.head]
        case "stack", number:
            repository.pulls[int(number) - 1].stack = {"base": {"ref": "main"}}
        case "requested", number:
            return " ".join(repository.pulls[int(number) - 1].requested)
        case _, number, *rest:
            getattr(repository, verb)(repository.pulls[int(number) - 1], *rest)
    return ""


class Handler(http.server.BaseHTTPRequestHandler):
    """Answers a request."""

    def answer(self) -> object:
        """Returns the content of a successful response."""
        path, _, text = self.path.partition("?")
        body = json.loads(self.rfile.read(int(self.headers["content-length"] or 0)) or "{}")
        repository.notice_pushes()
        if path.startswith("/act/"):
            return act(*path.split("/")[2:])
        state["requests"] += 1
        if path.startswith(ROOT + "/pulls") and time.time() < state["resumes"]:
            state["early"] += 1
        if state["down"]:
            raise Refusal(503, "unavailable")
        if self.command != "GET":
            return write(path, body)
        query = parse_qs(text)
        result = access(path) or read(path, query)
        if not isinstance(result, list) or "page" not in query:
            return result
        size = int(query["per_page"][0])
        return result[size * (int(query["page"][0]) - 1) :][:size]

    def do_GET(self) -> None:
        """Sends the response."""
        try:
            with lock:
                status, content = 200, self.answer()
        except KeyError:
            status, content = 404, {"message": "Not Found"}
        except Refusal as refusal:
            status, content = refusal.args[0], {"message": refusal.args[1]}
        self.send_response(status)
        if status == http.HTTPStatus.TOO_MANY_REQUESTS:
            self.send_header("Retry-After", str(PAUSE_SECONDS))
        self.end_headers()
        self.wfile.write(json.dumps(content).encode())

    do_POST = do_PUT = do_GET


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
