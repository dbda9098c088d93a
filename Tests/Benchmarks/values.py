"""Random names, texts and other values for the made-up configuration of repository.py."""

import itertools
from collections.abc import Callable, Iterable
from random import Random
from typing import TypeAlias

Value: TypeAlias = "str | int | float | list[Value] | Values"
Values: TypeAlias = dict[str, Value]

# Limit for the planned size of a file. The file itself may be a little larger, up to 1 MB.
LARGEST_BYTES = 970_000
POOL_BYTES = 4 << 20
LINE_BYTES = 72  # Average length of a line in a text of several lines.
HOST_BYTES = 36

WORDS = """account address alert amount archive attempt audience backend balance batch billing
bucket budget cache canary capacity catalog channel checkout client cluster column consumer counter
country coupon currency customer deadline delivery deploy device discount display domain driver
encoder event experiment export factor feature feed fetch field filter forecast gateway group
handler header history image import index ingest inventory invoice item job journal label language
latency layout ledger level limit listener locale log loyalty mailbox market message metric mirror
model monitor network notice offer order owner page partition partner password payment peer
permission pipeline policy pool price priority producer product profile promotion proxy queue quota
rank rate reader record refund region registry report request response retry review role rollout
route sample schedule schema score search segment sensor server session shard share shipment signal
socket sort source stage stock storage stream subject subscription supplier survey table target tax
team template tenant threshold ticket timeout token topic trace traffic transfer trigger update
upload user vendor version volume voucher wallet warehouse watcher webhook weight window worker
writer zone""".split()  # noqa: SIM905 - The formatter puts each word of a list on its own line.
PLACES = ["Zürich", "Kraków", "São Paulo", "Málaga", "東京", "Reykjavík", "Århus", "Genève"]


class Pool:
    """A long text and a long list of hosts. Long values are cut out of them."""

    def __init__(self, chance: Random) -> None:
        words = WORDS + [f"{chance.getrandbits(48):012x}" for _ in range(len(WORDS) // 8)]
        lines: list[str] = []
        size = 0
        while size < POOL_BYTES:
            lines.append(" ".join(chance.choices(words, k=chance.randint(7, 13))) + ".")
            size += len(lines[-1]) + 1
        self.text = "\n".join(lines)
        self.hosts: list[Value] = [
            f"{chance.choice(WORDS)}-{number:05d}.{chance.choice(WORDS)}.example.com"
            for number in range(POOL_BYTES // HOST_BYTES)
        ]

    def lines(self, chance: Random, size: int) -> str:
        """Returns about `size` characters of whole lines. Only the last line may be cut."""
        first = chance.randrange(len(self.text) - LARGEST_BYTES - 4 * LINE_BYTES)
        begin = self.text.index("\n", first) + 1
        return self.text[begin : begin + max(size - 1, 1)].rstrip() + "\n"

    def line(self, chance: Random, size: int) -> str:
        """Returns a single line of about `size` characters."""
        return self.lines(chance, size + 1).rstrip().replace("\n", " ")

    def value(self, chance: Random, size: int, depth: int) -> Value:
        """Returns a value that takes about `size` bytes in a file, indented by `depth` levels."""
        kind = chance.random()
        if size < 2 * LINE_BYTES or kind < 0.1:
            return self.line(chance, size)
        if kind < 0.2:
            count = size // (HOST_BYTES + 2 * depth)
            first = chance.randrange(len(self.hosts) - count)
            return self.hosts[first : first + count]
        return self.lines(chance, size * LINE_BYTES // (LINE_BYTES + 2 * depth))


def divided(chance: Random, total: int, parts: int) -> list[int]:
    """Returns `parts` positive numbers with the sum `total`."""
    if parts < 2:
        return [total]
    cuts = [0, *sorted(chance.sample(range(1, total), parts - 1)), total]
    return [after - before for before, after in itertools.pairwise(cuts)]


def new_name(chance: Random, taken: Values, join: Callable[[Iterable[str]], str] = "-".join) -> str:
    """Returns a name of two words that is not taken. If needed, it ends with a number."""
    while True:
        name = join(chance.choices(WORDS, k=2))
        if name in taken:
            name = join([name, str(len(taken))])
        if name not in taken:
            return name


def upper_name(parts: Iterable[str]) -> str:
    """Joins words to a name as environment variables have it."""
    return "_".join(parts).upper()


def host(chance: Random) -> str:
    """Returns the name of a host."""
    return f"{chance.choice(WORDS)}.{chance.choice(WORDS)}.example.com"


def path(chance: Random) -> str:
    """Returns the path of a URL."""
    return "/" + "/".join(chance.choices(WORDS, k=chance.randint(1, 4)))


def short_text(chance: Random) -> str:
    """Returns a duration, URL, path, name of a place, or one or two words."""
    kind = chance.randrange(6)
    if kind == 0:
        return f"{chance.randint(1, 90)}{chance.choice(['ms', 's', 'm'])}"
    if kind == 1:
        return f"https://{host(chance)}{path(chance)}"
    if kind == 2:
        return path(chance)
    if kind == 3:
        return chance.choice(PLACES)
    return "-".join(chance.choices(WORDS, k=chance.randint(1, 2)))


def short_value(chance: Random) -> Value:
    """Returns a short text, number, Boolean or list."""
    kind = chance.random()
    if kind < 0.4:
        return short_text(chance)
    if kind < 0.7:
        return chance.randrange(10_000)
    if kind < 0.85:
        return chance.random() < 0.5
    if kind < 0.93:
        return chance.randrange(10_000) / 100
    if kind < 0.96:
        return [chance.randrange(1000) for _ in range(chance.randint(1, 6))]
    return list(chance.choices(WORDS, k=chance.randint(1, 4)))
