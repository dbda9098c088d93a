"""Made-up documents of configuration for repository.py: plain ones, services and databases."""

from collections.abc import Callable, Iterable
from random import Random

from schemas import METHODS
from values import (
    LINE_BYTES,
    WORDS,
    Pool,
    Value,
    Values,
    divided,
    host,
    new_name,
    path,
    short_text,
    short_value,
    upper_name,
)

DEPTH = 6


class Document:
    """The values of a file, and the places where a change keeps them valid."""

    def __init__(self, chance: Random) -> None:
        self.comment = " ".join(chance.choices(WORDS, k=5))
        self.values: Values = {}
        # Maps and names of values for which any number from 1024 to 60,000 is valid.
        self.numbers: list[tuple[Values, str]] = []
        # Maps, names and depths of values for which any text is valid.
        self.texts: list[tuple[Values, str, int]] = []
        # Maps, names and depths of values for which any text or list of hosts is valid.
        self.longer: list[tuple[Values, str, int]] = []

    def grow(self, chance: Random, pool: Pool, size: int) -> None:
        """Replaces some values by longer ones, so that the file gets about `size` bytes longer."""
        slots = self.texts + self.longer
        parts = min(1 + len(slots) // 4, 1 + size // LINE_BYTES)
        chosen = chance.sample(range(len(slots)), parts)
        for index, part in zip(chosen, divided(chance, size, parts), strict=True):
            values, name, depth = slots[index]
            length = part + len(str(values[name]))
            value = pool.value(chance, length, depth)
            if isinstance(value, list) and index < len(self.texts):
                value = pool.line(chance, length)
            values[name] = value

    def edit(self, chance: Random) -> None:
        """Changes one number."""
        values, name = chance.choice(self.numbers)
        old = values[name]
        while values[name] == old:
            values[name] = chance.randrange(1024, 60_000)


def plain_document(chance: Random, count: int) -> Document:
    """Returns a document with `count` keys and no schema."""
    document = Document(chance)
    fill(chance, document, document.values, count, 0)
    return document


def fill(chance: Random, document: Document, values: Values, count: int, depth: int) -> None:
    """Adds `count` keys to a map of the document, some of them in new maps."""
    direct = count if count < 4 or depth == DEPTH else chance.randint(1, min(6, count))
    for _ in range(direct):
        name = new_name(chance, values)
        value = values[name] = short_value(chance)
        if type(value) is int:
            document.numbers.append((values, name))
        else:
            document.longer.append((values, name, depth))
    rest = count - direct
    for part in divided(chance, rest, chance.randint(1, min(4, rest))) if rest else []:
        inner: Values = {}
        values[new_name(chance, values)] = inner
        fill(chance, document, inner, part, depth + 1)


def service_document(chance: Random, count: int) -> Document:
    """Returns a document with `count` keys that is valid by `SERVICE_SCHEMA`."""
    document = Document(chance)
    values = document.values
    values["name"] = "-".join(chance.choices(WORDS, k=2))
    values["owner"] = f"{chance.choice(WORDS)}@example.com"
    version = f"{chance.randrange(9)}.{chance.randrange(30)}.{chance.randrange(30)}"
    values["image"] = f"registry.example.com/{'/'.join(chance.choices(WORDS, k=2))}:{version}"
    values["port"] = chance.randint(1024, 60_000)
    values["description"] = f"The {chance.choice(WORDS)} {chance.choice(WORDS)}"
    document.numbers.append((values, "port"))
    document.texts.append((values, "description", 0))
    left = count - len(values)
    left -= add_sections(values, left, service_sections(chance), chance)
    left -= add_endpoints(chance, document, chance.randint(0, left // 6))
    flags = chance.randint(0, left // 4)
    add_settings(chance, document, "flags", flags, lambda chance: chance.random() < 0.5)
    add_notes(chance, document, left - flags, "environment", upper_name)
    return document


def service_sections(chance: Random) -> list[Values]:
    """Returns the optional parts of a service."""
    return [
        {
            "replicas": chance.randint(2, 40),
            "tier": chance.choice(["critical", "standard", "batch"]),
        },
        {
            "resources": {
                "cpu": f"{chance.randint(1, 40) * 50}m",
                "memory": f"{chance.randint(1, 64)}Gi",
            }
        },
        {
            "health": {
                "path": path(chance),
                "intervalSeconds": chance.randint(1, 120) / 2,
                "failures": chance.randint(1, 10),
            }
        },
        {"allowedHosts": [*sorted({host(chance) for _ in range(4)})]},
        {
            "dependencies": [
                {
                    "name": chance.choice(WORDS),
                    "port": chance.randint(1024, 60_000),
                    "optional": chance.random() < 0.5,
                }
                for _ in range(chance.randint(1, 4))
            ]
        },
    ]


def add_sections(values: Values, left: int, sections: list[Values], chance: Random) -> int:
    """Adds the sections that fit into `left` keys. Returns how many keys they have."""
    used = 0
    for section in chance.sample(sections, len(sections)):
        size = leaves(section)
        if used + size <= left:
            values.update(section)
            used += size
    return used


def leaves(value: Value) -> int:
    """Returns the number of keys that a value gives."""
    return sum(map(leaves, value.values())) if isinstance(value, dict) else 1


def add_endpoints(chance: Random, document: Document, count: int) -> int:
    """Adds `count` endpoints to a service. Returns how many keys they have."""
    endpoints: Values = {}
    for _ in range(count):
        endpoint: Values = {
            "path": path(chance),
            "methods": list(chance.sample(METHODS, chance.randint(1, 3))),
            "timeoutMilliseconds": chance.randint(1, 60_000),
        }
        endpoints[new_name(chance, endpoints)] = endpoint
        document.numbers.append((endpoint, "timeoutMilliseconds"))
    if endpoints:
        document.values["endpoints"] = endpoints
    return 3 * count


def add_settings(
    chance: Random,
    document: Document,
    name: str,
    count: int,
    make: Callable[[Random], Value],
    join: Callable[[Iterable[str]], str] = "-".join,
) -> Values:
    """Adds a map of `count` values to a document, unless it would be empty, and returns it."""
    settings: Values = {}
    for _ in range(count):
        settings[new_name(chance, settings, join)] = make(chance)
    if settings:
        document.values[name] = settings
    return settings


def add_notes(
    chance: Random, document: Document, count: int, name: str, join: Callable[[Iterable[str]], str]
) -> None:
    """Adds `count` keys: a quarter as annotations, the others as settings called `name`.

    Their texts may be replaced by long ones.
    """
    notes = count // 4
    settings = add_settings(chance, document, name, count - notes, setting, join)
    annotations = add_settings(chance, document, "annotations", notes, short_text)
    for values in settings, annotations:
        document.texts += [(values, key, 1) for key in values if type(values[key]) is str]


def setting(chance: Random) -> Value:
    """Returns a short text, a number or a Boolean."""
    values: list[Value] = [short_text(chance), chance.randrange(10_000), chance.random() < 0.5]
    return chance.choice(values)


def database_document(chance: Random, count: int) -> Document:
    """Returns a document with `count` keys that is valid by `DATABASE_SCHEMA`."""
    document = Document(chance)
    values = document.values
    values["engine"] = chance.choice(["postgres", "mysql", "sqlite"])
    values["host"] = host(chance)
    values["port"] = chance.randint(1024, 60_000)
    values["description"] = f"Where {chance.choice(WORDS)} {chance.choice(WORDS)} is kept"
    document.numbers.append((values, "port"))
    document.texts.append((values, "description", 0))
    left = count - len(values)
    pool: Values = {"minimum": chance.randint(0, 10), "maximum": chance.randint(10, 1000)}
    left -= add_sections(values, left, [{"pool": pool}], chance)
    users = chance.randint(0, left // 4)
    add_settings(chance, document, "users", users, user)
    add_notes(chance, document, left - 2 * users, "parameters", "_".join)
    return document


def user(chance: Random) -> Value:
    """Returns the role and the schemas of a database's user."""
    return {
        "role": chance.choice(["reader", "writer", "owner"]),
        "schemas": list(chance.sample(WORDS, chance.randint(1, 3))),
    }


MAKERS = {"plain": plain_document, "service": service_document, "database": database_document}
