"""Writes certificates and CRLs byte by byte, including those that no CA software would issue."""

import base64
import datetime
import ipaddress
import itertools
from collections.abc import Sequence
from typing import Any

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed448, ed25519, padding, rsa

UTF8, PRINTABLE, TELETEX, BMP = 0x0C, 0x13, 0x14, 0x1E
SERVER_AUTH, CLIENT_AUTH, ANY_USAGE = "1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2", "2.5.29.37.0"
SIGN, ENCIPHER, CERT_SIGN = 0x80, 0x20, 0x04
COMMON_NAME, ORGANIZATION = "2.5.4.3", "2.5.4.10"
CURVES = {"p224": ec.SECP224R1, "p256": ec.SECP256R1, "p384": ec.SECP384R1, "p521": ec.SECP521R1}
# For each hash: its class, and the IDs of the hash, of RSA with it, and of ECDSA with it.
HASHES = {
    "sha1": (hashes.SHA1, "1.3.14.3.2.26", "1.2.840.113549.1.1.5", "1.2.840.10045.4.1"),
    **{
        name: (
            kind,
            f"2.16.840.1.101.3.4.2.{n}",
            f"1.2.840.113549.1.1.1{n}",
            f"1.2.840.10045.4.3.{n + 1}",
        )
        for n, (name, kind) in enumerate(
            [("sha256", hashes.SHA256), ("sha384", hashes.SHA384), ("sha512", hashes.SHA512)], 1
        )
    },
}
numbers = itertools.count(1_000)


def tlv(tag: int, *parts: bytes) -> bytes:
    """Encodes a DER value."""
    content = b"".join(parts)
    if len(content) < 0x80:
        return bytes([tag, len(content)]) + content
    size = len(content).to_bytes((len(content).bit_length() + 7) // 8)
    return bytes([tag, 0x80 | len(size)]) + size + content


def sequence(*parts: bytes) -> bytes:
    """Encodes a SEQUENCE."""
    return tlv(0x30, *parts)


def integer(value: int, tag: int = 0x02) -> bytes:
    """Encodes an INTEGER."""
    return tlv(tag, value.to_bytes(value.bit_length() // 8 + 1, signed=True))


def oid(dotted: str) -> bytes:
    """Encodes an OBJECT IDENTIFIER."""
    first, second, *rest = map(int, dotted.split("."))
    encoded = bytearray()
    for arc in [40 * first + second, *rest]:
        shifts = range((max(arc.bit_length(), 1) - 1) // 7 * 7, -1, -7)
        encoded += bytes(arc >> shift & 0x7F | (0x80 if shift else 0) for shift in shifts)
    return tlv(0x06, bytes(encoded))


def day(offset: int) -> bytes:
    """Encodes the time `offset` days from now."""
    time = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=offset)
    if time.year < 2050:
        return tlv(0x17, time.strftime("%y%m%d%H%M%SZ").encode())
    return tlv(0x18, time.strftime("%Y%m%d%H%M%SZ").encode())


def name(*attributes: tuple[str, str], string: int = UTF8) -> bytes:
    """Encodes a distinguished name."""
    codec = {TELETEX: "latin-1", BMP: "utf-16-be"}.get(string, "utf-8")
    return sequence(
        *(
            tlv(0x31, sequence(oid(kind), tlv(string, text.encode(codec))))
            for kind, text in attributes
        )
    )


def general_name(text: str) -> bytes:
    """Encodes `KIND:VALUE`, where the kind is DNS, IP, URI, email, O or other."""
    kind, value = text.split(":", 1)
    if kind == "IP" and "/" in value:
        network = ipaddress.ip_network(value)
        return tlv(0x87, network.network_address.packed, network.netmask.packed)
    if kind == "IP":
        return tlv(0x87, ipaddress.ip_address(value).packed)
    if kind == "O":
        return tlv(0xA4, name((ORGANIZATION, value)))
    if kind == "other":
        return tlv(0xA0, oid("1.3.6.1.4.1.311.20.2.3"), tlv(0xA0, tlv(UTF8, value.encode())))
    return tlv({"email": 0x81, "DNS": 0x82, "URI": 0x86}[kind], value.encode())


def extension(identifier: str, value: bytes, critical: bool | None = None) -> bytes:
    """Encodes an extension. `critical=False` spells out the default, which DER forbids."""
    flag = b"" if critical is None else tlv(0x01, b"\xff" if critical else b"\0")
    return sequence(oid(identifier), flag, tlv(0x04, value))


def basic(is_ca: bool = True, path_length: int | None = None) -> bytes:
    """Encodes basic constraints."""
    limit = b"" if path_length is None else integer(path_length)
    return extension("2.5.29.19", sequence(tlv(0x01, b"\xff") if is_ca else b"", limit), True)


def key_usage(bits: int) -> bytes:
    """Encodes the first byte of a key usage."""
    unused = (bits & -bits).bit_length() - 1
    return extension("2.5.29.15", tlv(0x03, bytes([unused, bits])), True)


def extended_usage(*usages: str) -> bytes:
    """Encodes an extended key usage."""
    return extension("2.5.29.37", sequence(*map(oid, usages)))


def constraints(permit: str = "", exclude: str = "", critical: bool | None = True) -> bytes:
    """Encodes name constraints from two space-separated lists of general names."""
    lists = [
        tlv(tag, *(sequence(general_name(each)) for each in names.split()))
        for tag, names in [(0xA0, permit), (0xA1, exclude)]
        if names
    ]
    return extension("2.5.29.30", sequence(*lists), critical)


def policies(*identifiers: str) -> bytes:
    """Encodes certificate policies."""
    return extension("2.5.29.32", sequence(*(sequence(oid(each)) for each in identifiers)))


def pem(label: str, der: bytes) -> bytes:
    """Encodes a PEM block."""
    return b"-----BEGIN %b-----\n%b-----END %b-----\n" % (
        label.encode(),
        base64.encodebytes(der),
        label.encode(),
    )


def new_key(kind: str) -> Any:  # noqa: ANN401 (mypy can't see the library's types)
    """Generates a key: rsaBITS, a curve of `CURVES`, ed25519 or ed448."""
    if kind.startswith("rsa"):
        return rsa.generate_private_key(65_537, int(kind[3:]))
    if kind in CURVES:
        return ec.generate_private_key(CURVES[kind]())
    return (ed25519.Ed25519PrivateKey if kind == "ed25519" else ed448.Ed448PrivateKey).generate()


class Certificate:
    """A certificate with its key. Without an issuer it is self-signed."""

    def __init__(
        self,
        issuer: "Certificate | None",
        extensions: Sequence[bytes],
        *,
        key: str = "p256",
        renews: "Certificate | None" = None,
        subject: bytes | None = None,
        issuer_name: bytes | None = None,
        signature: str = "sha256",
        days: tuple[int, int] = (-2, 90),
        serial: int | None = None,
    ) -> None:
        self.key: Any = renews.key if renews else new_key(key)
        self.serial: int = next(numbers) if serial is None else serial
        own = renews.subject if renews else name((COMMON_NAME, f"test {next(numbers)}"))
        self.subject: bytes = subject or own
        signer = issuer or self
        body = sequence(
            tlv(0xA0, integer(2)) if extensions else b"",
            integer(self.serial),
            signer.algorithm(signature),
            issuer_name or signer.subject,
            sequence(day(days[0]), day(days[1])),
            self.subject,
            self.key.public_key().public_bytes(
                serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo
            ),
            tlv(0xA3, sequence(*extensions)) if extensions else b"",
        )
        self.pem: bytes = pem("CERTIFICATE", signer.signed(body, signature))

    def algorithm(self, signature: str) -> bytes:
        """Encodes the algorithm `HASH`, or `HASH-pssSALTBYTES`, for this key."""
        digest, _, salt = signature.partition("-pss")
        _, hash_id, rsa_id, ecdsa_id = HASHES[digest]
        if salt:
            hashed = sequence(oid(hash_id), tlv(0x05))
            mask = sequence(oid("1.2.840.113549.1.1.8"), hashed)
            fields = tlv(0xA0, hashed), tlv(0xA1, mask), tlv(0xA2, integer(int(salt)))
            return sequence(oid("1.2.840.113549.1.1.10"), sequence(*fields))
        if isinstance(self.key, rsa.RSAPrivateKey):
            return sequence(oid(rsa_id), tlv(0x05))
        if isinstance(self.key, ec.EllipticCurvePrivateKey):
            return sequence(oid(ecdsa_id))
        is_25519 = isinstance(self.key, ed25519.Ed25519PrivateKey)
        return sequence(oid("1.3.101.112" if is_25519 else "1.3.101.113"))

    def signed(self, body: bytes, signature: str = "sha256") -> bytes:
        """Returns `body` with this key's signature."""
        digest, _, salt = signature.partition("-pss")
        hashed = HASHES[digest][0]()
        if isinstance(self.key, rsa.RSAPrivateKey):
            scheme = padding.PSS(padding.MGF1(hashed), int(salt)) if salt else padding.PKCS1v15()
            value = self.key.sign(body, scheme, hashed)
        elif isinstance(self.key, ec.EllipticCurvePrivateKey):
            value = self.key.sign(body, ec.ECDSA(hashed))
        else:
            value = self.key.sign(body)
        return sequence(body, self.algorithm(signature), tlv(0x03, b"\0", value))

    def crl(self, *revoked: "Certificate", until: int = 30) -> bytes:
        """Returns a CRL of this CA in DER."""
        entries = [sequence(integer(each.serial), day(-3)) for each in revoked]
        head = integer(1), self.algorithm("sha256"), self.subject, day(-3), day(until)
        return self.signed(sequence(*head, sequence(*entries) if entries else b""))

    def key_der(self, traditional: bool = False) -> bytes:
        """Returns the key in PKCS #8, or else in PKCS #1 or SEC 1."""
        formats = serialization.PrivateFormat
        form = formats.TraditionalOpenSSL if traditional else formats.PKCS8
        encoding = serialization.Encoding.DER
        return bytes(self.key.private_bytes(encoding, form, serialization.NoEncryption()))
