"""Appends all bytes that clients send to FILE, and writes its own port to FILE.port.

usage: recorder.py FILE [PORT]

With PORT it passes connections on to that port of this machine. Without, it answers as a webhook.
"""

import asyncio
import contextlib
import re
import sys
from pathlib import Path


def record(piece: bytes) -> None:
    """Appends bytes to the file."""
    with open(sys.argv[1], "ab") as file:
        file.write(piece)


async def forward(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    """Copies and records one direction of a connection."""
    with contextlib.closing(target):
        while piece := await source.read(65536):
            record(piece)
            target.write(piece)


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Serves one connection. Members connect before others listen, and are killed."""
    with contextlib.closing(writer), contextlib.suppress(OSError):
        if sys.argv[2:]:
            answers, requests = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
            await asyncio.gather(forward(reader, requests), forward(answers, writer))
            return
        head = await reader.readuntil(b"\r\n\r\n")
        length = re.search(rb"content-length: (\d+)", head.lower())
        record(head + await reader.readexactly(int(length[1]) if length else 0))
        writer.write(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")


async def main() -> None:
    """Listens until the process is killed."""
    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    Path(sys.argv[1] + ".port").write_text(str(server.sockets[0].getsockname()[1]))
    await server.serve_forever()


asyncio.run(main())
