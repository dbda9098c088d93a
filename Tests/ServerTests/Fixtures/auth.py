"""Checks users, roles and permissions with unchanged clients from PyPI.

usage: auth.py CLIENT HOST PORT, where CLIENT is etcd3 or aetcd
"""

import asyncio
import json
import sys
import threading
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

from patience import PATIENCE

kind, host, port = sys.argv[1], sys.argv[2], int(sys.argv[3])


def call(path: str, token: str | None = None, **body: object) -> dict[str, Any]:
    """Calls a method of the JSON gateway, and returns its answer or error."""
    headers = {"Authorization": token} if token else {}
    request = urllib.request.Request(
        f"http://{host}:{port}/v3{path}", json.dumps(body).encode(), headers
    )
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE) as response:
            text = response.read()
    except urllib.error.HTTPError as error:
        text = error.read()
    answer: dict[str, Any] = json.loads(text)
    return answer


def code(path: str, token: str | None = None, **body: object) -> int:
    """Calls a method of the JSON gateway, and returns its gRPC status code, 0 for success."""
    return int(call(path, token, **body).get("code", 0))


def enable() -> None:
    """Adds the user ann, who may change keys that begin with `team/`, and enables logins."""
    call("/auth/user/add", name="root", password="secret")
    call("/auth/user/grant", user="root", role="root")
    call("/auth/role/add", name="team")
    # The range [team/, team0) in base64.
    team = {"permType": "READWRITE", "key": "dGVhbS8=", "range_end": "dGVhbTA="}
    call("/auth/role/grant", name="team", perm=team)
    # The range [/locks/, /locks0), in which etcd3 keeps its locks.
    locks = {"permType": "READWRITE", "key": "L2xvY2tzLw==", "range_end": "L2xvY2tzMA=="}
    call("/auth/role/grant", name="team", perm=locks)
    call("/auth/user/add", name="ann", password="pw")
    call("/auth/user/grant", user="ann", role="team")
    call("/auth/enable")


def check_gateway() -> str:
    """Checks what ann may do, and what nobody may do without a login. Returns ann's token."""
    assert code("/kv/range", key="YQ==") == 3, "no token"
    assert code("/kv/range", token="wrong", key="YQ==") == 16
    assert code("/auth/authenticate", name="ann", password="wrong") == 3
    assert code("/auth/authenticate", name="nobody", password="pw") == 3
    token = str(call("/auth/authenticate", name="ann", password="pw")["token"])
    assert code("/kv/range", token=token, key="YQ==") == 7
    assert code("/kv/put", token=token, key="dGVhbS9h", value="MQ==") == 0
    assert code("/auth/disable", token=token) == 7
    assert code("/maintenance/alarm", token=token, action="ACTIVATE", alarm="NOSPACE") == 7
    for path in [
        "/maintenance/hashkv",
        "/maintenance/defragment",
        "/maintenance/transfer-leadership",
        "/cluster/member/add",
        "/cluster/member/remove",
        "/kv/compaction",
        "/auth/user/list",
    ]:
        assert code(path, token=token) == 7, path
        assert code(path) == 3, path
    assert code("/lease/grant", TTL=3600) == 3 and code("/lease/grant", token=token, TTL=3600) == 0
    assert call("/auth/user/get", token=token, name="ann")["roles"] == ["team"]
    return token


def check_refused(call: Callable[[], object], *messages: str) -> None:
    """Checks that a call fails with an error that has one of the messages."""
    try:
        call()
    except Exception as error:
        assert any(message in repr(error) for message in messages), repr(error)
    else:
        raise AssertionError("that was allowed")


def check_etcd3(token: str) -> None:
    """Calls the member as ann with etcd3."""
    import etcd3
    from etcd3.etcdrpc import rpc_pb2

    client = etcd3.client(host=host, port=port, timeout=PATIENCE)
    # The client itself sends a token only with TLS.
    client.metadata = (("token", token),)
    client.put("team/k", "v")
    assert client.get("team/k")[0] == b"v"
    assert client.transaction(
        compare=[client.transactions.value("team/k") == "v"],
        success=[client.transactions.put("team/k", "w")],
        failure=[],
    )[0]
    lease = client.lease(3600)
    client.put("team/l", "x", lease)
    lease.refresh()
    with client.lock("lock", ttl=3600):
        pass

    def requests() -> Iterator[rpc_pb2.LeaseKeepAliveRequest]:
        yield rpc_pb2.LeaseKeepAliveRequest(ID=lease.id)
        # The stream of requests stays open, so that the member has to end the call.
        threading.Event().wait(5)

    renewals = client.leasestub.LeaseKeepAlive(requests(), timeout=PATIENCE)
    check_refused(lambda: next(iter(renewals)), "user name is empty")
    for denied in [
        lambda: client.put("other", "v"),
        lambda: client.get("other"),
        lambda: client.delete_prefix("t"),
    ]:
        check_refused(denied, "permission denied", "PERMISSION_DENIED")


async def check_aetcd() -> None:
    """Logs in as ann with aetcd."""
    import aetcd

    login = {"username": "ann", "password": "pw"}
    async with aetcd.Client(host=host, port=port, timeout=PATIENCE, **login) as client:
        await client.put(b"team/k", b"v")
        assert (await client.get(b"team/k")).value == b"v"
        try:
            await client.put(b"other", b"v")
        except Exception as error:
            assert "permission denied" in str(error).lower(), repr(error)
        else:
            raise AssertionError("that was allowed")


enable()
token = check_gateway()
if kind == "etcd3":
    check_etcd3(token)
else:
    asyncio.run(check_aetcd())
print("auth works")
