"""An HTTP server, with or without TLS, whose paths select awkward responses. It is a proxy, too.

As a proxy, it connects every request to the loopback port in the target, whatever host is named.

usage: scripted_http.py PORT [CERTIFICATE KEY [old]]
"""

import base64
import select
import socket
import socketserver
import ssl
import sys

RESPONSES: dict[str, bytes] = {
    "/chunked": b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\n"
    b"Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n",
    "/unsized": b"HTTP/1.0 200 OK\r\n\r\nabc",
    "/cut": b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nabc",
    "/garbage": b"SSH-2.0-OpenSSH\r\n",
    "/large": b"HTTP/1.1 500 Error\r\nContent-Length: 5000\r\n\r\n" + b"x" * 5000,
    "/moved": b"HTTP/1.1 307 Moved\r\nlocation: /echo\r\nContent-Length: 0\r\n\r\n",
}
CREDENTIALS: bytes = b"Proxy-Authorization: Basic " + base64.b64encode(b"ada:p@ss")


class Handler(socketserver.StreamRequestHandler):
    """Serves one request. Unknown paths get the request back as the body."""

    def handle(self) -> None:
        """Reads the head of a request, and responds as its target asks."""
        head = b""
        while (line := self.rfile.readline()).strip():
            head += line
        if not head:
            return
        method, target, _ = head.decode().split(maxsplit=2)
        if method == "CONNECT":
            self.tunnel(head=head, port=int(target.rpartition(":")[2]))
        elif target == "/silent":
            self.rfile.read()
        else:
            length = head.partition(b"Content-Length: ")[2].partition(b"\r")[0]
            body = head + self.rfile.read(int(length or 0))
            echo = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)
            self.wfile.write(RESPONSES.get(target, echo))

    def tunnel(self, head: bytes, port: int) -> None:
        """Relays bytes in both directions, if the request has the proxy's credentials."""
        if CREDENTIALS not in head:
            self.wfile.write(b"HTTP/1.1 407 Who\r\nContent-Length: 2\r\n\r\nno")
            return
        with socket.create_connection(("127.0.0.1", port)) as upstream:
            self.wfile.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
            other = {self.connection: upstream, upstream: self.connection}
            while True:
                source = select.select(list(other), [], [])[0][0]
                if not (data := source.recv(65536)):
                    return
                other[source].sendall(data)


class Server(socketserver.ThreadingTCPServer):
    """Serves each connection on its own thread."""

    allow_reuse_address = True


server = Server(("127.0.0.1", int(sys.argv[1])), Handler)
if sys.argv[2:]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certfile=sys.argv[2], keyfile=sys.argv[3])
    if sys.argv[4:] == ["old"]:
        context.set_ciphers("DEFAULT:@SECLEVEL=0")
        context.minimum_version = ssl.TLSVersion.TLSv1
        context.maximum_version = ssl.TLSVersion.TLSv1_1
    # The handshake happens at the first read, so a failed one blocks no other connection.
    server.socket = context.wrap_socket(
        server.socket, server_side=True, do_handshake_on_connect=False
    )
server.serve_forever()
