"""The cluster that applications use in their tests."""

import json
import subprocess

from ballast.testing import Cluster


def term(cluster: Cluster) -> int:
    status = subprocess.run(["ballast", "status", "--endpoints", cluster.endpoints, "-o", "json"], capture_output=True)
    return int(json.loads(status.stdout)["term"])


def test_killing_the_leader_causes_an_election() -> None:
    with Cluster(nodes=3) as cluster:
        cluster.client.create_ledger("usd", "USD", 2)
        for account in ("alice", "bob"):
            before = term(cluster)
            cluster.kill_leader()
            cluster.client.create_account(account, ledger="usd")
            assert term(cluster) > before
