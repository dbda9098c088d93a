"""Forwards connections to a server, and disturbs its answers after a number of bytes.

The fault `cut` closes the connection, `stall` sends nothing more but keeps it open, and `corrupt`
changes a byte of each part that follows.

usage: fault_proxy.py PORT TARGET-PORT (cut|stall|corrupt):BYTES
"""

import contextlib
import math
import socket
import sys
import threading


def forward(source: socket.socket, sink: socket.socket, fault: str, count: float) -> None:
    """Forwards `count` bytes unchanged, after which the fault takes effect.

    Returns when one side closes, or when the fault is `cut`.
    """
    passed = 0
    while data := source.recv(4096):
        if passed + len(data) > count:
            place = max(int(count) - passed, 0)
            if fault != "corrupt":
                sink.sendall(data[:place])
                if fault == "stall":
                    threading.Event().wait()
                return
            data = data[:place] + bytes([data[place] ^ 0x55]) + data[place + 1 :]
        sink.sendall(data)
        passed += len(data)


def pump(source: socket.socket, sink: socket.socket, fault: str, count: float) -> None:
    """Forwards one direction of a connection, then closes both."""
    with contextlib.suppress(OSError):
        forward(source, sink, fault, count)
    for end in (source, sink):
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)


def main() -> None:
    """Accepts connections until the process is ended."""
    port, target = int(sys.argv[1]), int(sys.argv[2])
    fault, count = sys.argv[3].split(":")
    listener = socket.create_server(("127.0.0.1", port))
    while True:
        client, _ = listener.accept()
        try:
            server = socket.create_connection(("127.0.0.1", target))
        except OSError:
            client.close()
            continue
        for arguments in (
            (client, server, fault, math.inf),
            (server, client, fault, int(count)),
        ):
            threading.Thread(target=pump, args=arguments, daemon=True).start()


main()
