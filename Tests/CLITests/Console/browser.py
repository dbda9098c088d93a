"""Chromium for the console's scenarios. PICTURES names a folder for pictures of the screens."""

import contextlib
import os
import shutil
import subprocess
from collections.abc import Iterator

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Page, expect, sync_playwright

CONSOLE = os.environ["CONSOLE"]
# The limit only ends a scenario that would hang.
PATIENCE = 1000 * int(os.environ.get("PATIENCE", "240"))
LOOKS = {"": (1366, 768, "light"), "-dark": (1366, 768, "dark"), "-phone": (390, 844, "light")}
if os.environ.get("PICTURES"):
    LOOKS["-phone-dark"] = (390, 844, "dark")


def shell(commands: str) -> str:
    """Runs commands, and returns their output."""
    return subprocess.check_output(["bash", "-ec", commands], text=True).strip()


@contextlib.contextmanager
def opened() -> Iterator[Page]:
    """Yields a page, on which no script may fail, break the policy or open an alert."""
    faults: list[str] = []
    expect.set_options(timeout=PATIENCE)
    with sync_playwright() as driver:
        browser = driver.chromium.launch(executable_path=shutil.which("chromium"))
        page = browser.new_page(ignore_https_errors=True, reduced_motion="reduce")
        page.set_default_timeout(PATIENCE)
        for event in ("pageerror", "dialog", "console"):
            page.on(event, lambda fault: faults.append(str(fault)))
        try:
            yield page
        except BaseException:
            print(page.url, page.inner_text("body")[:1500], faults)
            raise
    assert all("Failed to load resource" in fault for fault in faults), faults


def shows(page: Page, *texts: str) -> None:
    """Waits until the page is loaded and has the texts."""
    for text in texts:
        expect(page.locator("main[aria-busy=false]")).to_contain_text(text)


def visit(page: Page, address: str, *texts: str) -> None:
    """Loads an address."""
    page.goto("about:blank")
    page.goto(f"{CONSOLE}/#{address}")
    shows(page, *texts)


def use(page: Page, name: str) -> None:
    """Reaches a control by the tab key, and presses Enter."""
    shows(page, "")
    for _ in range(200):
        page.keyboard.press("Tab")
        if page.evaluate("document.activeElement.textContent") == name:
            page.keyboard.press("Enter")
            return
    raise AssertionError(f"the keyboard does not reach '{name}'")


def sign_in(page: Page, user: str, password: str) -> None:
    """Fills in the form."""
    page.get_by_label("Name").fill(user)
    page.get_by_label("Password").fill(password)
    page.keyboard.press("Enter")


def inspect(page: Page, name: str) -> None:
    """Checks a screen in each look: no violation by axe-core, and no sideways scrolling."""
    for look, (width, height, scheme) in reversed(LOOKS.items()):
        page.set_viewport_size({"width": width, "height": height})
        page.emulate_media(color_scheme=scheme)
        if folder := os.environ.get("PICTURES"):
            page.screenshot(path=f"{folder}/{name}{look}.png", caret="initial", full_page=True)
        result = Axe().run(page)
        assert result.violations_count == 0, f"{name}{look}: {result.generate_report()}"
        assert page.evaluate("document.documentElement.scrollWidth") <= width, name + look
