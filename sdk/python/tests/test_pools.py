"""The connections that a client keeps open."""

import asyncio

import pytest

from ballast import AsyncBallast, _http
from ballast.testing import Cluster


def test_a_calm_client_closes_the_connections_of_a_burst(
    cluster: Cluster, alice: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_http, "KEEP_SECONDS", 0.2)

    async def run() -> None:
        async with AsyncBallast(cluster.url) as client:
            await asyncio.gather(*(client.get_account(alice) for _ in range(32)))
            [session] = client._sessions.values()
            connections = session._members.pool._open
            assert len(connections) > 16
            for _ in range(200):
                await client.get_account(alice)
                if (still_open := len(connections)) <= 2:
                    break
                await asyncio.sleep(0.05)
            assert still_open <= 2  # a probe may have its own
            await asyncio.gather(*(client.get_account(alice) for _ in range(32)))

    asyncio.run(run())
