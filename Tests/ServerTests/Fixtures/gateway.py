"""Checks what a member answers over HTTP/1.1: the JSON gateway, its health and its metrics.

usage: gateway.py HOST:PORT
"""

import base64
import http.client
import json
import re
import socket
import sys
import threading
import time
from typing import Any

from patience import PATIENCE

address = sys.argv[1]


def ask(method: str, path: str, body: str | None = None) -> tuple[int, str]:
    """Sends a request, and returns the status code and the body of the answer."""
    connection = http.client.HTTPConnection(address, timeout=PATIENCE)
    connection.request(method, path, body)
    response = connection.getresponse()
    return response.status, response.read().decode()


def post(path: str, **fields: object) -> tuple[int, dict[str, Any]]:
    """Calls a method of the JSON gateway."""
    status, text = ask("POST", path, json.dumps(fields))
    return status, json.loads(text)


def encoded(text: str) -> str:
    """Returns a text as the JSON gateway writes bytes."""
    return base64.b64encode(text.encode()).decode()


def connect() -> socket.socket:
    """Connects to the member without HTTP."""
    host, port = address.split(":")
    return socket.create_connection((host, int(port)), timeout=PATIENCE)


def check_health() -> None:
    """Checks the paths that are not part of the JSON gateway."""
    # This check reads through a majority, so it fails until there is a leader.
    while ask("GET", "/readyz")[0] != 200:
        pass
    assert ask("GET", "/version")[1] == '{"etcdserver":"3.5.13","etcdcluster":"3.5.0"}'
    assert ask("GET", "/health") == (200, '{"health":"true","reason":""}')
    assert ask("GET", "/livez") == (200, "ok\n")
    # The member gives that read less than a second, which a busy machine may exceed.
    deadline = time.monotonic() + PATIENCE
    while "[+]linearizable_read ok\n" not in ask("GET", "/readyz?verbose")[1]:
        assert time.monotonic() < deadline
    others = "exclude=data_corruption&exclude=serializable_read&exclude=linearizable%5Fread"
    assert ask("GET", f"/readyz?verbose&{others}&exclude=x") == (200, "[+]non_learner ok\nok\n")
    assert ask("GET", "/livez?verbose&exclude=serializable_read") == (200, "ok\n")
    assert "[+]non_learner" in ask("GET", "/readyz/non_learner?verbose&exclude=non_learner")[1]
    assert ask("GET", "/readyz/non_learner") == (200, "ok\n")
    assert ask("GET", "/nothing")[0] == 404 and ask("POST", "/v3/nothing", "{}")[0] == 404
    assert ask("GET", "/v3/kv/range")[0] == 405 and ask("POST", "/version", "")[0] == 405


def metrics() -> dict[str, float]:
    """Returns the values by their names and labels. The type of each must come once, before it."""
    samples, families = {}, {}
    for line in ask("GET", "/metrics")[1].splitlines():
        if line.startswith("# TYPE "):
            _, _, name, kind = line.split(" ")
            assert name not in families, f"{name} twice"
            families[name] = kind
        elif not line.startswith("# HELP "):
            match = re.fullmatch(r"([a-z_]+(?:\{[^{}]*\})?) (\S+)", line)
            assert match, line
            name, value = match.groups()
            family = re.sub(r"\{.*|_(bucket|sum|count)(\{.*)?$", "", name)
            assert family in families or name.split("{")[0] in families, line
            samples[name] = float(value)
    return samples


def check_metrics() -> None:
    """Checks the metrics before and after a put, and the put itself."""
    before = metrics()
    assert before["etcd_server_has_leader"] == 1
    assert before["etcd_server_leader_changes_seen_total"] == 1
    assert before['etcd_server_version{server_version="3.5.13"}'] == 1
    assert before["process_resident_memory_bytes"] > 1 << 20 and before["process_open_fds"] > 3
    assert 0 <= time.time() - before["process_start_time_seconds"] < 86_400
    check_put()
    labels = 'grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}'
    after = metrics()
    for name, more in {
        "etcd_mvcc_put_total": 1,
        "etcd_mvcc_delete_total": 0,
        "etcd_debugging_mvcc_current_revision": 1,
        "grpc_server_started_total{" + labels: 1,
    }.items():
        assert after[name] - before[name] == more, (name, before[name], after[name])
    assert after['grpc_server_handled_total{grpc_code="OK",' + labels] == 1
    fsyncs = "etcd_disk_wal_fsync_duration_seconds"
    assert after[fsyncs + "_count"] > before[fsyncs + "_count"]
    assert after[fsyncs + '_bucket{le="+Inf"}'] == after[fsyncs + "_count"]
    assert after[fsyncs + "_count"] >= after[fsyncs + '_bucket{le="0.001"}']


def check_put() -> None:
    """Puts a key, and reads it with requests in different spellings."""
    status, put = post("/v3/kv/put", key=encoded("g1"), value=encoded("one"))
    assert status == 200 and set(put) == {"header"}, put
    revision = int(put["header"]["revision"])
    # Names of fields may be those of protobuf or in camel case, and numbers may be strings.
    requests: list[dict[str, object]] = [
        {"key": encoded("g1"), "revision": revision},
        {"key": encoded("g1"), "revision": str(revision)},
        {"key": encoded("g"), "range_end": encoded("h")},
        {"key": encoded("g"), "rangeEnd": encoded("h")},
        {"key": encoded("g1"), "unknown": 1},
    ]
    for request in requests:
        # Older clients use this prefix.
        status, found = post("/v3beta/kv/range", **request)
        assert status == 200 and found["count"] == "1", found
        assert found["kvs"][0]["value"] == encoded("one") and "lease" not in found["kvs"][0], found
    status, error = post("/v3/kv/range", key=encoded("g1"), revision=revision + 99)
    text = "etcdserver: mvcc: required revision is a future revision"
    assert status == 400 and error == {"error": text, "message": text, "code": 11}, error


def check_transactions() -> None:
    """Checks a transaction, and that an unknown comparison is refused."""
    put = {"key": encoded("g2"), "value": encoded("two")}
    compare = {"target": "VALUE", "result": "EQUAL", "value": encoded("one")}
    status, result = post(
        "/v3/kv/txn", compare=[{"key": encoded("g1"), **compare}], success=[{"request_put": put}]
    )
    assert status == 200 and result["succeeded"] is True, result
    # If the member ignored the unknown word, the put would happen in any case.
    put["value"] = encoded("stolen")
    for word in ["NOTEQUAL", "equal", ""]:
        compare = {"target": "MOD", "result": word, "mod_revision": "0"}
        status, error = post(
            "/v3/kv/txn",
            compare=[{"key": encoded("g2"), **compare}],
            success=[{"request_put": put}],
        )
        assert status == 400 and "compare[0].result" in error["message"], error
    assert post("/v3/kv/range", key=encoded("g2"))[1]["kvs"][0]["value"] == encoded("two")


def check_leases() -> None:
    """Checks that a lease can be granted and renewed."""
    assert post("/v3/lease/revoke", ID=4711)[0] == 404
    assert post("/v3/lease/grant", ID="77", TTL=3600)[1]["TTL"] == "3600"
    answer = post("/v3/lease/keepalive", ID=77)[1]
    assert answer["result"]["TTL"] == "3600", answer


def check_queue(enter: str, leave: str) -> None:
    """Checks that a lock or an election admits a second client after the first one has left."""
    status, first = post(enter, name=encoded("n"), lease=1001)
    assert status == 200, first
    answers: list[tuple[int, dict[str, Any]]] = []
    waiting = threading.Thread(
        target=lambda: answers.append(post(enter, name=encoded("n"), lease=1002))
    )
    waiting.start()
    again = post(enter, name=encoded("n"), lease=1001)[1]
    assert again.get("key") == first.get("key") and again.get("leader") == first.get("leader")
    if "leader" in first:
        assert post("/v3/election/leader", name=encoded("n"))[1]["kv"]["lease"] == "1001"
        assert post("/v3/election/proclaim", leader=first["leader"], value=encoded("x"))[0] == 200
    assert not answers
    post(leave, **{key: first[key] for key in first if key != "header"})
    waiting.join(PATIENCE)
    status, second = answers[0]
    assert status == 200, second
    post(leave, **{key: second[key] for key in second if key != "header"})


def check_locks_and_elections() -> None:
    """Checks two clients that want the same lock, and then the same election."""
    for lease in [1001, 1002]:
        post("/v3/lease/grant", ID=lease, TTL=3600)
    check_queue("/v3/lock/lock", "/v3/lock/unlock")
    check_queue("/v3/election/campaign", "/v3/election/resign")
    text = "election: no leader"
    nobody = {"error": text, "message": text, "code": 2}
    assert post("/v3/election/leader", name=encoded("n")) == (500, nobody)
    status, error = post("/v3/lock/lock", name=encoded("n"), lease=4711)
    assert status == 500 and error["message"] == "etcdserver: requested lease not found", error
    # Without a lease the member lends one. That call must not hold the member afterwards.
    assert post("/v3/lock/lock", name=encoded("lent"))[0] == 200


class Watch:
    """A watch over HTTP, whose answers are lines of JSON. The first one must confirm it."""

    def __init__(self, **fields: object) -> None:
        self.connection = http.client.HTTPConnection(address, timeout=PATIENCE)
        self.connection.request("POST", "/v3/watch", json.dumps({"create_request": fields}))
        self.lines = self.connection.getresponse()
        assert self.next()["created"] is True

    def next(self) -> dict[str, Any]:
        """Waits for the next answer."""
        result: dict[str, Any] = json.loads(self.lines.readline())["result"]
        return result

    def close(self) -> None:
        """Closes the connection."""
        self.connection.close()


def check_watches() -> None:
    """Checks the events of a watch while it is open, and those from before it."""
    watch = Watch(key=encoded("g3"), prev_kv=True)
    post("/v3/kv/put", key=encoded("g3"), value=encoded("three"))
    event = watch.next()["events"][0]
    assert event["kv"]["value"] == encoded("three") and "type" not in event, event
    post("/v3/kv/deleterange", key=encoded("g3"))
    event = watch.next()["events"][0]
    assert event["type"] == "DELETE" and event["prev_kv"]["value"] == encoded("three"), event
    watch.close()

    revisions = [
        post("/v3/kv/put", key=encoded("missed"), value=encoded(value))[1]["header"]["revision"]
        for value in "abc"
    ]
    watch = Watch(key=encoded("missed"), start_revision=revisions[0])
    # All earlier events come in one answer.
    missed = watch.next()
    assert [event["kv"]["mod_revision"] for event in missed["events"]] == revisions, missed
    assert missed["header"]["revision"] == revisions[-1], missed
    watch.close()


def check_connections() -> None:
    """Checks several requests on one connection, and clients that leave early."""
    several = http.client.HTTPConnection(address, timeout=PATIENCE)
    for _ in range(3):
        several.request("GET", "/health")
        assert several.getresponse().read() == b'{"health":"true","reason":""}'
    # The answer to HEAD has no body, and requests that come together are answered in their order.
    raw = connect()
    raw.sendall(
        b"HEAD /version HTTP/1.1\r\nhost: localhost\r\n\r\n"
        b"GET /version HTTP/1.1\r\nhost: localhost\r\n\r\n"
        b"GET /livez HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n"
    )
    answers = b""
    while part := raw.recv(65536):
        answers += part
    assert answers.count(b"HTTP/1.1 200 OK") == 3 and answers.count(b"etcdserver") == 1, answers
    assert answers.endswith(b"ok\n"), answers
    # If a client leaves, the member has to end its watch and the request that waits behind it.
    for _ in range(3):
        raw = connect()
        raw.sendall(
            b"POST /v3/watch HTTP/1.1\r\nhost: localhost\r\ncontent-length: 2\r\n\r\n{}" * 2
        )
        raw.close()


def check_requests_of_browsers_and_proxies() -> None:
    """Checks OPTIONS, `expect: 100-continue`, and a request with a full URL."""
    for path in ["/", "/health", "/v3/kv/range", "/nothing"]:
        assert ask("OPTIONS", path) == (200, ""), path
    body = json.dumps({"key": encoded("g4"), "value": encoded("four")}).encode()
    raw = connect()
    raw.sendall(
        b"POST /v3/kv/put HTTP/1.1\r\nhost: localhost\r\nexpect: 100-continue\r\n"
        b"content-length: %d\r\n\r\n" % len(body)
    )
    assert raw.recv(65536) == b"HTTP/1.1 100 Continue\r\n\r\n"
    raw.sendall(body)
    assert raw.recv(65536).startswith(b"HTTP/1.1 200 ")
    raw.sendall(
        b"GET http://other.example/health?serializable=true HTTP/1.1\r\nhost: localhost\r\n\r\n"
    )
    assert raw.recv(65536).endswith(b'{"health":"true","reason":""}')
    raw.close()


# First byte of a WebSocket's frame: the opcode, and a bit for the last frame of a text.
TEXT, CONTINUATION, LAST = 1, 0, 0x80


class WebSocket:
    """A client that sends and reads texts of up to 64 KiB (RFC 6455)."""

    def __init__(self, path: str, headers: str = "") -> None:
        self.socket = connect()
        self.socket.sendall(
            f"GET {path} HTTP/1.1\r\nhost: localhost\r\n"
            "connection: Upgrade\r\nupgrade: websocket\r\n"
            "sec-websocket-version: 13\r\nsec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
            f"{headers}\r\n".encode()
        )
        self.stream = self.socket.makefile("rb")
        self.head = b""
        while (line := self.stream.readline()) not in (b"\r\n", b""):
            self.head += line.lower()

    def send(self, text: str, first: int = LAST | TEXT) -> None:
        """Sends a frame with this first byte."""
        data = text.encode()
        # The mask is zero, so the data stays as it is.
        head = bytes([first, 0x80 | 126]) + len(data).to_bytes(2, "big") + b"\0\0\0\0"
        self.socket.sendall(head + data)

    def receive(self) -> tuple[int, bytes]:
        """Waits for a frame, and returns its opcode and data."""
        opcode, length = self.stream.read(2)
        if length == 126:
            length = int.from_bytes(self.stream.read(2), "big")
        return opcode & 15, self.stream.read(length)


def check_websockets() -> None:
    """Checks a watch and a range over WebSockets."""
    watch = WebSocket("/v3/watch", "sec-websocket-protocol: Bearer, abc\r\n")
    assert b"101 switching" in watch.head, watch.head
    assert b"sec-websocket-protocol: bearer" in watch.head, watch.head
    watch.send('{"create_request":', first=TEXT)
    watch.send(f'{{"key":"{encoded("g5")}"}}}}', first=LAST | CONTINUATION)
    assert json.loads(watch.receive()[1])["result"]["created"] is True
    post("/v3/kv/put", key=encoded("g5"), value=encoded("five"))
    event = json.loads(watch.receive()[1])["result"]["events"][0]
    assert event["kv"]["value"] == encoded("five")
    watch.send('{"create_request": {"key": 5}}')
    assert json.loads(watch.receive()[1])["error"]["code"] == 3
    unary = WebSocket("/v3/kv/range")
    unary.send(json.dumps({"key": encoded("g5")}))
    assert json.loads(unary.receive()[1])["count"] == "1"
    # The member closes with the code 1000.
    assert unary.receive() == (8, b"\x03\xe8")
    assert b"200 ok" in WebSocket("/health").head


def main() -> None:
    """Runs all checks against a new member."""
    check_health()
    check_metrics()
    status, text = ask("POST", "/v3/kv/put", "{nonsense")
    assert status == 400 and json.loads(text)["code"] == 3, text
    check_transactions()
    check_leases()
    check_locks_and_elections()
    check_watches()
    check_connections()
    check_requests_of_browsers_and_proxies()
    check_websockets()
    print("every answer is right")


main()
