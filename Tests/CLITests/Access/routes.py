"""Asks every route of a member and a relay without a client certificate, and checks the answers.

The routes come from the protos and the sources, so a new one is tested, and must be closed unless
it is listed here.

usage: routes.py enabled|disabled|emptied DIRECTORY MEMBER-PORT RELAY-PORT RELAY-HTTP-PORT
"""

import base64
import http.client
import itertools
import json
import queue
import re
import ssl
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import grpc

COLUMN, WORK = sys.argv[1], Path(sys.argv[2])
MEMBER, RELAY, RELAY_HTTP = map(int, sys.argv[3:6])
SOURCES = Path(__file__).resolve().parents[3] / "Sources"
CA = WORK / "certs/ca.pem"
OK, UNKNOWN_USER, DENIED, UNIMPLEMENTED, OUTAGE, INVALID = 0, 3, 7, 12, 14, 16
HTTP_STATUS = {OK: 200, UNKNOWN_USER: 401, INVALID: 401, DENIED: 403, OUTAGE: 503}

# The gRPC code of each credential while authentication is enabled. Otherwise, all get an outage.
ROWS = {
    "none": UNKNOWN_USER,
    "password": DENIED,
    "expired": INVALID,
    "audience": INVALID,
    "stranger": INVALID,
    "roleless": DENIED,
    "locked": DENIED,
    "unchecked": OUTAGE,
}
OPEN_METHODS = {
    "/configsync.v1.Configuration/Login",
    "/etcdserverpb.Maintenance/Status",
    "/grpc.health.v1.Health/Check",
    "/grpc.health.v1.Health/Watch",
}
OPEN_GATEWAY_PATHS = {"/maintenance/status"}
LOGIN, GATEWAY_LOGIN = "/etcdserverpb.Auth/Authenticate", "/auth/authenticate"
# True for a page that needs no credential.
PAGES = {"version": True, "health": True, "livez": True, "readyz": True, "config": True}
PAGES |= {"metrics": False}
RELAY_ROUTES = ["/config/v1/app/", "/config/v1/elsewhere/", "/v1/kv/app/size", "/v1/agent/self"]
mistakes: list[str] = []


def expect(what: str, found: object, *allowed: object) -> None:
    """Notes a wrong answer."""
    if found not in allowed:
        mistakes.append(f"{COLUMN}: {what}: expected {allowed}, found {found}")


def token_of(row: str) -> str:
    """Returns the token of a row; empty if it has none."""
    return "" if row == "none" else (WORK / f"{row}.token").read_text().strip()


def methods() -> list[str]:
    """Returns the path of every gRPC method."""
    found = ["/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo"]
    for proto in sorted((SOURCES / "Shared/protos").glob("*.proto")):
        text = proto.read_text()
        package = re.findall(r"^package (\S+);", text, re.MULTILINE)[0]
        for service, body in re.findall(r"^service (\w+) \{(.*?)^\}", text, re.M | re.DOTALL):
            found += [f"/{package}.{service}/{name}" for name in re.findall(r"rpc (\w+)", body)]
    return found


def quoted(pattern: str, *files: str) -> set[str]:
    """Returns the matches of a pattern in some sources."""
    return {path for file in files for path in re.findall(pattern, (SOURCES / file).read_text())}


def channel_to(port: int, certificate: str | None = None) -> grpc.Channel:
    """Connects with TLS."""
    files = [WORK / f"certs/{certificate}.{end}" for end in ("key", "pem")] if certificate else []
    credentials = grpc.ssl_channel_credentials(CA.read_bytes(), *map(Path.read_bytes, files))
    return grpc.secure_channel(f"127.0.0.1:{port}", credentials, [("grpc.enable_http_proxy", 0)])


def code_of(responses: Iterator[bytes]) -> int:
    """Returns the code of a stream, which is OK if it has another response or has ended well."""
    try:
        next(responses, None)
    except grpc.RpcError as error:
        return int(error.code().value[0])
    return OK


def call(channel: grpc.Channel, method: str, token: str, request: bytes = b"") -> int:
    """Returns the code of a call with one request."""
    metadata = [("token", token)] if token else []
    responses = channel.stream_stream(method)(iter([request]), metadata=metadata, timeout=120)
    code = code_of(responses)
    responses.cancel()
    return code


def connect(port: int, certificate: str | None = None) -> http.client.HTTPSConnection:
    """Connects with TLS."""
    context = ssl.create_default_context(cafile=CA)
    if certificate:
        context.load_cert_chain(
            WORK / f"certs/{certificate}.pem", WORK / f"certs/{certificate}.key"
        )
    return http.client.HTTPSConnection("127.0.0.1", port, context=context, timeout=120)


def fetch(
    connection: http.client.HTTPSConnection, path: str, credential: str, body: str | None = None
) -> tuple[int, str]:
    """Returns the status and the body of a response."""
    headers = {"authorization": credential} if credential else {}
    connection.request("POST" if body else "GET", path, body, headers)
    response = connection.getresponse()
    return response.status, response.read().decode()


def code_in(text: str) -> int:
    """Returns the gRPC code in a response of the JSON gateway."""
    found = re.search(r'"(?:grpc_)?code": ?(\d+)', text)
    return int(found[1]) if found else OK


def over_websocket(path: str, token: str) -> int:
    """Returns the gRPC code of the first message of a member's WebSocket."""
    connection = connect(MEMBER)
    connection.connect()
    head = f"GET {path} HTTP/1.1\r\nhost: x\r\nconnection: upgrade\r\nupgrade: websocket\r\n"
    head += f"sec-websocket-version: 13\r\nsec-websocket-key: {'A' * 22}==\r\n"
    head += f"authorization: {token}\r\n\r\n" if token else "\r\n"
    connection.sock.sendall(head.encode())
    reader = connection.sock.makefile("rb")
    while reader.readline().strip():
        pass
    body = b'{"key": "YQ==", "create_request": {"key": "YQ=="}}'
    connection.sock.sendall(bytes([0x81, 0x80 | len(body), 0, 0, 0, 0]) + body)
    length = reader.read(2)[1]
    message = reader.read(int.from_bytes(reader.read(2)) if length == 126 else length)
    connection.close()
    return code_in(message.decode())


def check_row(row: str, code: int) -> None:
    """Checks all closed routes with one credential."""
    token = token_of(row)
    gateway = quoted(r'"(/[a-z/-]+)":', "Member/Gateway/GatewayRoutes.swift")
    for port in (MEMBER, RELAY):
        with channel_to(port) as channel:
            for method in set(methods()) - OPEN_METHODS - {LOGIN}:
                expect(
                    f"{row} at {port}{method}", call(channel, method, token), code, UNIMPLEMENTED
                )
        connection = connect(port)
        for path in gateway - OPEN_GATEWAY_PATHS - {GATEWAY_LOGIN}:
            found = code_in(fetch(connection, "/v3" + path, token, "{}")[1])
            expect(f"{row} at {port}/v3{path}", found, code, UNIMPLEMENTED)
        # Clients that only know passwords send their token as one.
        login = json.dumps({"name": "root", "password": token or "secret"})
        found = code_in(fetch(connection, "/v3" + GATEWAY_LOGIN, "", login)[1])
        expect(f"{row} as a password at {port}", found, OUTAGE if code == OUTAGE else UNKNOWN_USER)
        expect(f"{row} at {port}/metrics", fetch(connection, "/metrics", token)[0], 403)
    for path in ("/v3/watch", "/v3/kv/range"):
        expect(f"{row} over a WebSocket to {path}", over_websocket(path, token), code)
    connection = connect(RELAY_HTTP)
    for path in RELAY_ROUTES:
        status = max(HTTP_STATUS[code], 403 if path.startswith("/v1/") else 0)
        expect(f"{row} at {path}", fetch(connection, path, token and "Bearer " + token)[0], status)


def check_passwords() -> None:
    """Checks the ways in which HTTP clients send a password."""
    connection = connect(RELAY_HTTP)
    status = 403 if COLUMN == "enabled" else 503
    basic = "Basic " + base64.b64encode(b"root:secret").decode()
    for path in RELAY_ROUTES:
        expect(f"a password at {path}", fetch(connection, path, basic)[0], status)
    found = fetch(connection, "/v1/kv/app/size?token=root:secret", "")[0]
    expect("a password as Consul's token", found, status)


def check_revoked_certificate() -> None:
    """Checks that a valid token doesn't make up for a revoked certificate."""
    for port in (MEMBER, RELAY, RELAY_HTTP):
        try:
            status = fetch(connect(port, "revoked"), "/version", token_of("admitted"))[0]
        except OSError:
            continue
        mistakes.append(f"{COLUMN}: a revoked certificate gets {status} at {port}")


def check_open_routes() -> None:
    """Checks the routes that need no credential, and that the table knows every route."""
    pages = ("Member/Gateway/MemberPages.swift", "Relay/Relay/RelayPages.swift")
    expect("the pages", quoted(r'case "/?([a-z]+)"', *pages), set(PAGES))
    metrics = fetch(connect(MEMBER, "admin"), "/metrics", "")[1]
    served = re.findall(r'grpc_method="(\w+)",grpc_service="([\w.]+)"', metrics)
    unknown = {f"/{service}/{name}" for name, service in served} - set(methods())
    expect("the methods without a proto", unknown if served else "no list", set())
    for port in (MEMBER, RELAY):
        for page in (page for page, is_open in PAGES.items() if is_open):
            expect(f"{port}/{page}", fetch(connect(port), "/" + page, "")[0], 200, 404, 503)
        with channel_to(port) as channel:
            for method in OPEN_METHODS:
                allowed = (OK, UNIMPLEMENTED, *([] if COLUMN == "enabled" else [OUTAGE]))
                expect(f"{port}{method}", call(channel, method, ""), *allowed)


def check_admitted() -> None:
    """Checks that a token with a role opens each kind of route."""
    token = token_of("admitted")
    for port in (MEMBER, RELAY):
        with channel_to(port) as channel:
            found = call(channel, "/etcdserverpb.KV/Range", token, b"\x0a\x09/app/size")
            expect(f"a role at {port}", found, OK)
        body = json.dumps({"key": base64.b64encode(b"/app/size").decode()})
        expect(f"a role at {port}/v3", fetch(connect(port), "/v3/kv/range", token, body)[0], 200)
    expect("a role over a WebSocket", over_websocket("/v3/watch", token), OK)
    for path in ("/config/v1/app/", "/v1/kv/app/size", "/v1/agent/self"):
        expect(f"a role at {path}", fetch(connect(RELAY_HTTP), path, "Bearer " + token)[0], 200)


def disable_beside_streams() -> None:
    """Disables authentication, and checks that open watches and polls then get nothing more."""
    token, create = token_of("admitted"), b"\x0a\x0b\x0a\x09/app/size"
    streams = []
    for port, asks_again in itertools.product((MEMBER, RELAY), (True, False)):
        requests: queue.Queue[bytes | None] = queue.Queue()
        requests.put(create)
        watch = channel_to(port).stream_stream("/etcdserverpb.Watch/Watch")
        responses = watch(iter(requests.get, None), metadata=[("token", token)], timeout=240)
        next(responses)
        streams.append((port, asks_again, requests, responses))
    poll = connect(RELAY_HTTP)
    poll.request("GET", "/v1/kv/app/size", headers={"x-consul-token": token})
    first = poll.getresponse()
    first.read()
    waiting = f"/v1/kv/app/size?wait=100s&index={first.getheader('x-consul-index')}"
    poll.request("GET", waiting, headers={"x-consul-token": token})
    with channel_to(MEMBER, "admin") as channel:
        expect("auth disable", call(channel, "/etcdserverpb.Auth/AuthDisable", ""), OK)
        deadline = time.monotonic() + 240
        while fetch(connect(RELAY_HTTP), RELAY_ROUTES[0], "")[0] != HTTP_STATUS[OUTAGE]:
            assert time.monotonic() < deadline, "the relay has not noticed"
        for port, _, requests, responses in filter(lambda stream: stream[1], streams):
            requests.put(create)
            expect(f"a new watch in an open stream at {port}", code_of(responses), OUTAGE)
        put = b"\x0a\x09/app/size\x12\x012"
        expect("a put", call(channel, "/etcdserverpb.KV/Put", "", put), OK)
    for port, _, requests, responses in streams:
        expect(f"an event in an open stream at {port}", code_of(responses), OUTAGE)
        requests.put(None)
    expect("an open poll", poll.getresponse().status, HTTP_STATUS[OUTAGE])


if COLUMN == "enabled":
    check_admitted()
elif COLUMN == "disabled":
    disable_beside_streams()
for each, enabled in ROWS.items():
    check_row(each, enabled if COLUMN == "enabled" else OUTAGE)
if COLUMN != "enabled":
    check_row("admitted", OUTAGE)
check_passwords()
check_revoked_certificate()
check_open_routes()
sys.exit("\n".join(sorted(mistakes)[:40]) or None)
