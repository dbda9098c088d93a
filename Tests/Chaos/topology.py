"""The names of the processes, their upstreams, and the times that the checks allow for."""

PREFIX = "/app/"
MEMBERS = ("m0", "m1", "m2")
RECONCILERS = ("run0", "run1")
RELAYS = ("region", "zone")
CANARIES = ("exec-canary", "render-canary")
# `status` knows only the consumers that write a record.
REPORTING = ("exec", "render", *CANARIES)
CONSUMERS = (*REPORTING, "once", "poll", "watch-members", "watch-relays")

UPSTREAMS: dict[str, tuple[str, ...]] = {
    **dict.fromkeys((*MEMBERS, *RECONCILERS, "region", "render-canary", "watch-members"), MEMBERS),
    **dict.fromkeys(("exec", "once", "poll", "watch-relays"), RELAYS),
    **dict.fromkeys(("render", "exec-canary"), ("zone",)),
    "zone": ("region",),
}

RECORD_TTL_SECONDS = 6
# The time in which a consumer must catch up, or `status` must notice that it can't.
GRACE_SECONDS = 2 * RECORD_TTL_SECONDS
