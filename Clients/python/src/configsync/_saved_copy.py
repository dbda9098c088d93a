"""A file with the last accepted live version, for a start without a relay."""

import os
import tempfile
from pathlib import Path


class SavedCopy:
    """The first line has the revision and the prefix. The rest is the relay's response."""

    def __init__(self, path: str | os.PathLike[str], prefix: str) -> None:
        self._path = Path(path).absolute()
        self._prefix = prefix.encode()

    def read(self) -> tuple[int, bytes]:
        """Returns the revision and the body, or raises OSError or ValueError."""
        line, _, body = self._path.read_bytes().partition(b"\n")
        revision, _, prefix = line.partition(b" ")
        if not revision.isdigit():
            raise ValueError("the first line is not a revision")
        # The example client of 0.12.0 saved no prefix.
        if prefix not in (b"", self._prefix):
            raise ValueError("the file is for another prefix")
        return int(revision), body

    def write(self, revision: int, body: bytes) -> None:
        """Replaces the file atomically, with mode 0600."""
        self._create_directory()
        descriptor, temporary = tempfile.mkstemp(dir=self._path.parent)
        try:
            with open(descriptor, "wb", buffering=0) as file:
                content = memoryview(b"%d %s\n%s" % (revision, self._prefix, body))
                while content:
                    content = content[file.write(content) :]
                os.fsync(file)
            os.replace(temporary, self._path)
        finally:
            Path(temporary).unlink(missing_ok=True)

    def _create_directory(self) -> None:
        """Creates a missing directory that Git ignores, since the copy may contain secrets."""
        try:
            self._path.parent.mkdir(mode=0o700, parents=True)
        except FileExistsError:
            return
        (self._path.parent / ".gitignore").write_text("*\n")
