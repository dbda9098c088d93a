"""Looks at the source page, a diff and two prefixes, against the cluster of sources.sh."""

from browser import inspect, opened, shell, shows, use, visit
from playwright.sync_api import Page, expect


def sync_now(page: Page) -> None:
    """The button applies a commit that the reconciler has not polled yet."""
    visit(page, "/", "Sources")
    use(page, "acme")
    shows(page, "Branchmain", "Last poll", shell("pwd"))
    use(page, "Sync now")
    commit = shell("git rev-parse --short=9 HEAD")
    shows(page, f"Applied 1 commit; in sync at {commit}", f"Live commit{commit} Add someone")
    inspect(page, "source")


def long_list(page: Page) -> None:
    """One item is marked, on the commit's page and in the key's history."""
    for name, address in {
        "list-commit": "/commits/" + shell("git rev-parse HEAD"),
        "list-key": "/keys/org/members",
    }.items():
        visit(page, address, "someone-new")
        expect(page.locator(".line.added")).to_have_text(['+ "someone-new"'])
        expect(page.locator(".line.removed, del")).to_have_count(0)
        inspect(page, name)
    visit(page, "/commits/" + shell("git rev-parse HEAD~"), "authored 1 Feb 2020", "applied ")


def prefixes(page: Page) -> None:
    """Equal keys are counted, and secrets are neither shown nor compared."""
    visit(page, "/compare", "Revisions")
    use(page, "Prefixes")
    page.get_by_label("Left prefix").fill("/staging")
    page.get_by_label("Right prefix").fill("/production/")
    page.keyboard.press("Enter")
    shows(page, "4 keys differ", "1 equal, 1 only in /staging/, 1 only in /production/")
    shows(page, "1 secret not compared")
    expect(page.locator("ins")).to_have_text(["6", "production"])
    assert "canary" not in page.content()
    inspect(page, "prefixes")


with opened() as tab:
    for step in (sync_now, long_list, prefixes):
        step(tab)
