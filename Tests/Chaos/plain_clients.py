"""Consumers that write no record, and do nothing to protect themselves from older keys.

usage: plain_clients.py (poll|watch|once) CONSUMER URLS PROGRAM
"""

import base64
import itertools
import json
import ssl
import subprocess
import sys
import time
from http.client import HTTPException
from pathlib import Path
from urllib.request import Request, urlopen

from observations import record
from topology import PREFIX

POLL_SECONDS = 1
ONCE_SECONDS = 3
CREDENTIALS = ("--cacert", "ca.pem", "--cert", "service.pem", "--key", "service.key")


def poll(name: str, urls: str) -> None:
    """Asks the relays in turn, and sends only `If-None-Match`."""
    tls = ssl.create_default_context(cafile="ca.pem")
    tls.load_cert_chain("service.pem", "service.key")
    headers: dict[str, str] = {}
    for url in itertools.cycle(urls.split(",")):
        request = Request(f"{url}/config/v1{PREFIX}?wait=1s", headers=headers)
        try:
            with urlopen(request, timeout=4, context=tls) as response:
                record(name, response.read().decode())
                headers["If-None-Match"] = response.headers["ETag"]
        except (OSError, HTTPException) as error:
            print(time.strftime("%T", time.gmtime()), url, error, flush=True)
        time.sleep(POLL_SECONDS)


def watch(name: str, urls: str) -> None:
    """Loads the keys with etcdctl, and applies each response of a watch until that ends."""
    etcdctl = ["etcdctl", "--endpoints", urls, *CREDENTIALS, "-w", "json"]
    read = subprocess.run([*etcdctl, "get", "--prefix", PREFIX], stdout=subprocess.PIPE)
    if read.returncode != 0:
        return
    loaded = json.loads(read.stdout)
    keys = dict(map(_decoded, loaded.get("kvs", [])))
    record(name, json.dumps(keys))
    command = [*etcdctl, "watch", "--prefix", PREFIX, f"--rev={loaded['header']['revision'] + 1}"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
        for line in process.stdout or []:
            for event in json.loads(line)["Events"] or []:
                key, value = _decoded(event["kv"])
                if event.get("type"):
                    keys.pop(key, None)
                else:
                    keys[key] = value
            record(name, json.dumps(keys))


def render_once(name: str, urls: str, program: str) -> None:
    """Renders one file from the relays in turn, and reads it whatever the exit code is."""
    output = Path(f"{name}.json")
    command = [program, "render", "--once", "--prefix", PREFIX, "--out", str(output), *CREDENTIALS]
    for url in itertools.cycle(urls.split(",")):
        subprocess.run([*command, "--no-record", "--endpoints", url])
        if output.exists():
            record(name, output.read_text())
        time.sleep(ONCE_SECONDS)


def _decoded(item: dict[str, str]) -> tuple[str, str]:
    key, value = (base64.b64decode(item.get(part, "")).decode() for part in ("key", "value"))
    return key.removeprefix(PREFIX), value


def main() -> None:
    """Runs one consumer until it is killed."""
    kind, name, urls, program = sys.argv[1:]
    if kind == "poll":
        poll(name, urls)
    elif kind == "once":
        render_once(name, urls, program)
    else:
        while True:
            watch(name, urls)
            time.sleep(POLL_SECONDS)


if __name__ == "__main__":
    main()
