"""The requests of web pages to a `dev` cluster. Chromium resolves every name to this machine."""

import os
import shutil

from playwright.sync_api import expect, sync_playwright

MEMBER = os.environ["CONFIGSYNC_ENDPOINTS"]
ATTEMPTS = """async ([member, relay, name]) => {
  const read = (url, options) => fetch(url, options).then((r) => (r.ok ? r.text() : ""), () => "");
  const post = (path, body) => read(member + path, { method: "POST", body: JSON.stringify(body) });
  await post("/v3/kv/put", { key: btoa(name), value: btoa("1") });
  const socket = new WebSocket(member.replace("http", "ws") + "/v3/watch");
  const opened = new Promise((done) => (socket.onopen = socket.onerror = (e) => done(e.type)));
  return [
    (await post("/v3/kv/range", { key: btoa("/db/host") })).includes(btoa("primary")),
    (await read(relay + "/config/v1/db/")).includes("primary"),
    (await opened) === "open",
  ];
}"""

with sync_playwright() as driver:
    browser = driver.chromium.launch(
        executable_path=shutil.which("chromium"),
        args=["--host-resolver-rules=MAP *.example 127.0.0.1"],
    )
    page = browser.new_page()
    for host, key, is_allowed in (("news", "/leak", False), ("tools", "/listed", True)):
        page.goto(f"http://{host}.example:{os.environ['SITE']}/")
        assert page.evaluate(ATTEMPTS, [MEMBER, os.environ["RELAY"], key]) == [is_allowed] * 3, host

    # After DNS rebinding, the page and the listener have the same origin.
    for url in (MEMBER, os.environ["RELAY"], os.environ["CONSOLE"]):
        page.goto(url.replace("127.0.0.1", "news.example") + "/version")
        expect(page.locator("body")).to_contain_text("'news.example' is not allowed")

    page.goto(os.environ["CONSOLE"])
    expect(page.get_by_text("Change").first).to_be_visible(timeout=240_000)
