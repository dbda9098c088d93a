"""Encodes and reads messages of protobuf without generated code."""


def varint(number: int) -> bytes:
    """Encodes an integer that is not negative."""
    out = bytearray()
    while number > 127:
        out.append(number & 127 | 128)
        number >>= 7
    out.append(number)
    return bytes(out)


def field(number: int, value: int | bytes) -> bytes:
    """Encodes a field with an integer, or with bytes and their length."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def fields(message: bytes) -> list[int]:
    """Returns the numbers of the fields of a message in their order."""
    at, found = 0, []
    while at < len(message):
        tag, at = read_varint(message, at)
        found.append(tag >> 3)
        if tag & 7 == 0:
            _, at = read_varint(message, at)
        elif tag & 7 == 2:
            size, at = read_varint(message, at)
            at += size
        else:
            raise ValueError(f"unexpected wire type {tag & 7}")
    return found


def read_varint(message: bytes, at: int) -> tuple[int, int]:
    """Returns the integer at an offset, and the offset after it."""
    value = shift = 0
    while True:
        byte = message[at]
        at += 1
        value |= (byte & 127) << shift
        shift += 7
        if byte < 128:
            return value, at
