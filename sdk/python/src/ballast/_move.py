"""Decides whether a client's cluster is gone, and another cluster has taken its addresses."""

import asyncio
from collections import Counter
from collections.abc import Callable, Coroutine
from typing import Any

from ._cluster import DEV_URLS, Cluster, Home, read_pin
from ._watchdog import Peers

PAUSE = 1.0

Identify = Callable[[str], Coroutine[Any, Any, bytes | None]]
"""Returns the pin of the member at a URL: empty if the member names no cluster, and None if no member answers."""


async def move_if_gone(cluster: Cluster, peers: Peers, identify: Identify) -> None:
    home = cluster.home
    if not (first := await _successor(cluster, home, peers, identify)):
        return
    await asyncio.sleep(PAUSE)
    second = await _successor(cluster, home, peers, identify)
    if second and read_pin(second)[0] == read_pin(first)[0]:
        cluster.move(home, second)


async def _successor(cluster: Cluster, home: Home, peers: Peers, identify: Identify) -> bytes | None:
    """Returns the pin that most of the client's own URLs have, unless any URL still has the client's cluster."""
    probes = {url: peers.start(identify(url)) for url in {*peers.urls, *cluster.learned, *cluster.voters}}
    try:
        for probe in asyncio.as_completed(probes.values()):
            if (pin := await probe) is not None and (not pin or read_pin(pin)[0] == home.id):
                return None
    finally:
        for task in probes.values():
            task.cancel()
    pins = [pin for url in set(peers.urls) if (pin := probes[url].result())]
    votes = Counter(read_pin(pin)[0] for pin in pins)
    # `ballast dev --nodes 1` answers at only one of the default URLs.
    voters = len(pins) if tuple(peers.urls) == DEV_URLS else len(set(peers.urls))
    winners = [pin for pin in pins if votes[read_pin(pin)[0]] > voters / 2]
    return max(winners, key=read_pin, default=None)
