"""Holds the console to its budgets with 1,000,000 keys and a commit of 90,000.

usage: .build-etcd/clients/browser/bin/python Tests/Benchmarks/console.py

Each screen is loaded three times by a new Chromium profile that is 50 ms away. The median counts.
A screen may take a second, 3,000 elements, a response of 100 kB and 50 kB of compressed files.
A search may take 200 ms.
"""

import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

from cluster import PROGRAM, Cluster, free_ports
from playwright.sync_api import Browser, sync_playwright

FILES = [100] + [900] * 11
KEYS_OF_FILE = 100
READY = """new MutationObserver(() => {
  if (document.querySelector('main[aria-busy=false]'))
    requestAnimationFrame(() => { window.ready ??= performance.now(); });
}).observe(document, {attributes: true, subtree: true})"""
FIGURES = """[window.ready, document.querySelectorAll('*').length,
  performance.getEntriesByType('resource').map(r => [r.name, r.encodedBodySize])]"""


def fill(folder: Path, endpoint: str) -> str:
    """Applies twelve sources, and returns the last commit."""
    for number, files in enumerate(FILES):
        home = folder / f"source{number}"
        home.mkdir()
        (home / "configsync.yaml").write_text(
            f"apiVersion: configsync/v1\nname: s{number}\nprefix: /s{number}/\n"
        )
        for file in range(files):
            lines = (f"setting{key}: value-{number}-{file}-{key}\n" for key in range(KEYS_OF_FILE))
            (home / f"service{file}.yaml").write_text("".join(lines))
        for command in (
            "init -q",
            "add -A",
            "-c user.name=A -c user.email=a@example.com commit -qm A",
        ):
            subprocess.run(["git", *command.split()], cwd=home, check=True)
        subprocess.check_output(
            [PROGRAM, "apply", "-e", endpoint, "--source", f"s{number}"], cwd=home
        )
    return subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=home, text=True).strip()


def load(browser: Browser, url: str, text: str) -> tuple[float, ...]:
    """Returns milliseconds, elements, and kB of the largest answer and of all files."""
    page = browser.new_page()
    network = page.context.new_cdp_session(page)
    network.send("Network.enable")
    far = {"offline": False, "latency": 50, "downloadThroughput": -1, "uploadThroughput": -1}
    network.send("Network.emulateNetworkConditions", far)
    page.add_init_script(READY)
    page.goto(url)
    while not page.evaluate("window.ready"):
        time.sleep(0.2)
    assert text in page.inner_text("main"), page.inner_text("main")
    ready, elements, sizes = page.evaluate(FIGURES)
    page.close()
    files = {name.split("#")[0]: size for name, size in sizes if "/v1/" not in name}
    return (
        ready,
        elements,
        max(size for name, size in sizes if "/v1/" in name) / 1000,
        sum(files.values()) / 1000,
    )


def search(url: str) -> float:
    """Returns the milliseconds of a request."""
    start = time.monotonic()
    urllib.request.urlopen(url).read()
    return 1000 * (time.monotonic() - start)


def measure(url: str, commit: str) -> bool:
    """Prints the figures, and returns true if all are within their budgets."""
    screens = {
        "": "1,000,000 keys",
        "commits": "12 commits",
        f"commits/{commit}": "90,000 keys",
        "keys": "1,000,000 keys",
        "keys/s5/service1/": "100 keys",
        "keys/s5/service1/setting1": "value-5-1-1",
        "compare": "90,000 keys",
        "cluster": "1,000,000",
    }
    shares = []
    print("| screen | ms | elements | largest answer, kB | files, kB |\n" + "| --- " * 5 + "|")
    with sync_playwright() as driver:
        browser = driver.chromium.launch(executable_path=shutil.which("chromium"))
        for screen, text in screens.items():
            figures = sorted(load(browser, f"{url}/#/{screen}", text) for _ in range(3))[1]
            shares += [a / b for a, b in zip(figures, (1000, 3000, 100, 50), strict=True)]
            print(f"| /{screen[:26]} |", *(f"{figure:.0f} |" for figure in figures))
    for words in ("s", "nowhere", "value-9-899-99", "setting17+setting18"):
        took = statistics.median(search(f"{url}/console/v1/search?q={words}") for _ in range(5))
        shares.append(took / 200)
        print(f"search for {words}: {took:.0f} ms")
    print(f"the top folder in the past: {search(f'{url}/console/v1/keys?under=/&at=12'):.0f} ms")
    print(f"the largest figure is {max(shares):.2f} of its budget")
    return max(shares) <= 1


if __name__ == "__main__":
    console = f"http://127.0.0.1:{free_ports(1)[0]}"
    with tempfile.TemporaryDirectory() as name:
        cluster = Cluster("m", [PROGRAM, "server", "--listen-console", console], 1, name)
        try:
            sys.exit(0 if measure(console, fill(Path(name), cluster.leader())) else 1)
        finally:
            cluster.stop()
