"""Follows rollouts through every phase in the console, against the fleet of console.sh."""

import json
import os
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from browser import inspect, opened, shell, shows, use, visit
from playwright.sync_api import Page, expect

FILE = "production/api.yaml"
RECORD = "/.configsync/sources/acme/rollout"
MARKUP = "<img src=x onerror=alert(1)>"


class Metrics(BaseHTTPRequestHandler):
    """Responds to every PromQL query with `value`."""

    value = "0.002"

    def do_GET(self) -> None:
        """Sends one sample."""
        self.rfile.read(int(self.headers.get("Content-Length", "0")))
        sample = {"metric": {}, "value": [0, Metrics.value]}
        result = {"status": "success", "data": {"resultType": "vector", "result": [sample]}}
        body = json.dumps(result).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        """Sends one sample."""
        self.do_GET()

    def log_message(self, *_: object) -> None:
        """Logs nothing."""


def commit(subject: str, script: str, file: str = FILE, author: str = "Ada") -> None:
    """Edits a file with sed, and commits it."""
    shell(f"sed -i '{script}' {file} && git -c user.name='{author}' commit -qam '{subject}'")


def run_offered(page: Page, start: str) -> None:
    """Runs the first command on the page that starts with a string."""
    shell(page.locator(".command code", has_text=start).first.text_content() or "false")


def rejected(page: Page) -> None:
    """The page updates itself, and keeps the canary's reason and the diff after the failure."""
    visit(page, "/sources/acme/rollout", "No rollout in progress")
    inspect(page, "rollout-none")
    commit("Switch to the new protocol", "s/^version:.*/version: rejected-v2/")
    shows(page, "Rollout failed at step 1 of 3: rejected by a canary", "1 of 10 instances")
    expect(page.locator(".canaries")).to_contain_text(["Rejectedapi-1."])
    expect(page.locator(".change .key")).to_have_text(["version"])
    inspect(page, "rollout-failed")
    shell("git revert --no-edit HEAD")
    shows(page, "No rollout in progress")


def approval(page: Page) -> None:
    """The home page leads to the rollout, whose diff hides a secret and whose command works."""
    visit(page, "/", "Sources")
    shell(f"echo canary-secret-2 | configsync secret seal {FILE} token")
    commit("Shorten the timeout", "s/30s/5s/; s/size: 10/size: 25/", author="Maren Holt")
    shows(page, "Step 1 of 3 needs approval")
    commit("Release v3", "s/^version:.*/version: v3/", author="Tomás Arriaga")
    commit("Release the new storefront", "s/v1/v2/", "production/web.yaml")
    inspect(page, "rollout-home")
    use(page, "View rollout")
    shows(page, "2 commits waiting", "Accepted", "0.002 (max 0.01)", "avg(error_ratio")
    expect(page.locator(".change .key")).to_have_text(["size", "timeout", "token"])
    expect(page.locator(".change .sealed")).to_have_count(2)
    assert "canary-secret" not in page.content()
    inspect(page, "rollout-approval")
    run_offered(page, "configsync rollout approve")


def unhealthy(page: Page) -> None:
    """A check without data stalls the bake, and one above its maximum ends it."""
    shows(page, "Step 2 of 3 is baking", "3 of 10 instances", "3 accepted")
    expect(page.locator("[aria-current=step]")).to_contain_text(re.compile("Healthy for [1-9]"))
    inspect(page, "rollout-baking")
    Metrics.value = "NaN"
    shows(page, "Step 2 of 3 is stalled", "No data", "unless it recovers")
    inspect(page, "rollout-stalled")
    Metrics.value = "0.08"
    shows(page, "Rollout failed at step 2 of 3: a check failed", "0.08 (max 0.01)")
    expect(page.locator(".canaries")).to_contain_text(["Acceptedapi-1."])
    inspect(page, "rollout-failed-check")
    Metrics.value = "0.002"
    run_offered(page, "configsync rollout retry")


def passed(page: Page) -> None:
    """This phase is brief, so the record is edited while the reconciler is stopped."""
    shows(page, "Step 1 of 3")
    shell("kill -STOP $DAEMON")
    shell(
        f"etcdctl get {RECORD} --print-value-only"
        f" | jq -c --arg text '{MARKUP}' '.commits[0].author = $text' | etcdctl put {RECORD}"
    )
    shows(page, MARKUP)
    assert page.locator("img").count() == 0
    shell(
        f"etcdctl get {RECORD} --print-value-only"
        f""" | jq -c '.phase = "passed" | .step = 3 | .commits[0].author = "Maren Holt"'"""
        f" | etcdctl put {RECORD}"
    )
    shows(page, "The rollout passed")
    inspect(page, "rollout-passed")


metrics = ThreadingHTTPServer(("127.0.0.1", int(os.environ["METRICS_PORT"])), Metrics)
threading.Thread(target=metrics.serve_forever, daemon=True).start()
with opened() as tab:
    for step in (rejected, approval, unhealthy, passed):
        step(tab)
