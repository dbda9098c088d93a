"""The seeded stream of commits."""

import json
import subprocess
import time
from collections.abc import Iterator
from random import Random

from history import Commit, History, Quality
from observations import flattened
from product import TTL, Product
from topology import PREFIX

SETTINGS = f"""apiVersion: configsync/v1
name: app
rollout:
  folders: ["{PREFIX}staged/"]
  steps: [{{percent: 100, labels: {{role: canary}}, bake: {TTL}}}]
"""
# The turns after which a harmful commit is reverted, even if no canary has seen it.
HARMFUL_TURNS = 12


class Author:
    """The writer of the repository. Each commit changes two files, and adds and deletes a key."""

    def __init__(self, product: Product, history: History, random: Random) -> None:
        self._product = product
        self._history = history
        self._random = random
        self._files = product.repository / PREFIX.strip("/")
        self._mode = "mode0"
        self._sealed: dict[str, str] = {}

    def set_up(self) -> None:
        """Creates the repository, two sealed versions of the secret, and the first commit."""
        (self._files / "staged").mkdir(parents=True)
        self._product.git("init", "--initial-branch=main")
        (self._product.repository / "configsync.yaml").write_text(SETTINGS)
        self._secret("keygen", "--out", "../secret.key", "--recovery-out", "../recovery.key")
        for password in ("hush-first", "hush-second"):
            self._secret("seal", f"{self._files.name}/db.yaml", "password", value=password)
            self._sealed[password] = (self._files / "db.yaml").read_text()
        self.commit(Quality.GOOD)

    def turns(self) -> Iterator[None]:
        """Makes at most one commit in each turn. Every round has each kind of commit."""
        kinds = ["harmful", "invalid", "invalid", "plain", "plain", "plain"]
        while True:
            # Behind another rollout, a harmful commit is often reverted before any canary has it.
            for kind in [*self._random.sample(kinds, len(kinds)), "staged"]:
                if kind == "staged":
                    self._mode = f"mode{len(self._history.commits)}"
                elif kind == "harmful":
                    yield from self.harm()
                elif kind == "invalid":
                    self.commit(Quality.INVALID)
                    yield
                self.commit(Quality.GOOD)
                yield

    def commit(self, quality: Quality) -> Commit:
        """Makes a commit. A good one reverts whatever was invalid or harmful."""
        serial = len(self._history.commits)
        password = list(self._sealed)[serial // 3 % len(self._sealed)]
        documents = {
            "a": {"serial": serial, f"only{serial}": "here"},
            "b": {"serial": serial},
            "staged/limits": {"mode": "harmful" if quality is Quality.HARMFUL else self._mode},
        }
        for name, document in documents.items():
            (self._files / f"{name}.json").write_text(json.dumps(document))
        (self._files / "db.yaml").write_text(self._sealed[password])
        (self._files / "broken.yaml").unlink(missing_ok=True)
        if quality is Quality.INVALID:
            (self._files / "broken.yaml").write_text("list: [unclosed\n")
        self._product.git("add", "--all")
        self._product.git("commit", "--message", f"Change {serial} ({quality})")
        keys = flattened({**documents, "db/password": password})
        head = self._product.git("rev-parse", "HEAD").strip()
        self._history.commits.append(Commit(time.time(), serial, quality, keys, head))
        return self._history.commits[-1]

    def harm(self) -> Iterator[None]:
        """Makes a harmful commit, waits for a canary, and adds a commit that must be held."""
        commit = self.commit(Quality.HARMFUL)
        for _ in range(HARMFUL_TURNS):
            yield
            if self._history.was_seen(commit):
                break
        self.commit(Quality.HARMFUL)
        yield

    def _secret(self, *arguments: str, value: str = "") -> None:
        with (self._product.directory / "author.log").open("ab") as log:
            subprocess.run(
                [self._product.program, "secret", *arguments],
                cwd=self._product.repository,
                env=self._product.environment,
                input=value.encode(),
                stdout=log,
                stderr=log,
                check=True,
            )
