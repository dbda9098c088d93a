"""Evaluates a feature flag after each change, with `openfeature-provider-flagd` from PyPI.

usage: follow_flag.py PORT   (of `configsync flags`)
"""

import sys
import threading

from openfeature import api
from openfeature.contrib.provider.flagd import FlagdProvider
from openfeature.contrib.provider.flagd.config import ResolverType
from openfeature.evaluation_context import EvaluationContext
from openfeature.event import ProviderEvent

changed = threading.Event()
for event in (ProviderEvent.PROVIDER_READY, ProviderEvent.PROVIDER_CONFIGURATION_CHANGED):
    api.add_handler(event, lambda _: changed.set())
api.set_provider(
    FlagdProvider(resolver_type=ResolverType.IN_PROCESS, host="127.0.0.1", port=int(sys.argv[1]))
)

while changed.wait():
    changed.clear()
    for email in ("ada@acme.example", "bob@example.com"):
        user = EvaluationContext(attributes={"email": email})
        flag = api.get_client().get_boolean_details("new-checkout", False, user)
        # The first change comes a moment before the provider is ready.
        if flag.error_code is None:
            print(f"new checkout for {email}: {flag.value} ({flag.variant})", flush=True)
