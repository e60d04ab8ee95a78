"""Ballast's plugin for pytest.

pytest loads it in every run. So it stands outside the package `ballast`, and imports that only for tests that use it.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from ballast.testing import Cluster


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "ballast(clock, nodes): the arguments of the fixture ballast_cluster")


@pytest.fixture
def ballast_cluster(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[Cluster]:
    """A new cluster with a test clock. The environment points to it, so `ballast.debit(...)` and new clients use it."""
    from ballast.testing import Cluster

    marker = request.node.get_closest_marker("ballast")
    with Cluster(**marker.kwargs if marker else {}) as cluster:
        monkeypatch.setenv("BALLAST_URL", cluster.url)
        monkeypatch.setenv("BALLAST_ENDPOINTS", cluster.endpoints)
        credentials = ("BALLAST_TOKEN", "BALLAST_TOKEN_FILE", "BALLAST_CA", "BALLAST_CERT", "BALLAST_KEY")
        for name in (*credentials, "BALLAST_CHARGES_DIR"):
            monkeypatch.delenv(name, raising=False)
        yield cluster
