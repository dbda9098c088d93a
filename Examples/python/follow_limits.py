"""Follows the shop's limits with the etcd client `etcd3` from PyPI.

usage: follow_limits.py HOST PORT
"""

import sys
import time

import etcd3
import grpc

PREFIX = b"/production/api/limits/"


def use(values: dict[bytes, bytes]) -> None:
    """Applies the keys of one revision, unless they are invalid."""
    try:
        print("items per order:", int(values[PREFIX + b"itemsPerOrder"]), flush=True)
    except (KeyError, ValueError) as error:
        print("keeping the former limits:", error, flush=True)


def follow(client: etcd3.Etcd3Client) -> None:
    """Loads all keys at one revision, and then applies each response as a whole."""
    found = client.get_prefix_response(PREFIX)
    values = {item.key: item.value for item in found.kvs}
    use(values)
    responses, _ = client.watch_prefix_response(PREFIX, start_revision=found.header.revision + 1)
    for response in responses:
        for event in response.events:
            if isinstance(event, etcd3.events.DeleteEvent):
                del values[event.key]
            else:
                values[event.key] = event.value
        use(values)


while True:
    try:
        with etcd3.client(host=sys.argv[1], port=int(sys.argv[2]), timeout=10) as connection:
            follow(connection)
    except (etcd3.exceptions.Etcd3Exception, grpc.RpcError) as failure:
        print("reading anew:", failure, file=sys.stderr)
    time.sleep(1)
