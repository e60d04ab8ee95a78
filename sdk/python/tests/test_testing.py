"""The cluster that applications use in their tests."""

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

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


def test_the_cluster_ends_with_a_killed_process() -> None:
    program = "import os, ballast.testing as t; c = t.Cluster(); print(c._dir, flush=True); os.kill(os.getpid(), 9)"
    env = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}  # the library may not be installed
    victim = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, env=env)
    assert victim.returncode == -signal.SIGKILL, victim.stderr
    deadline = time.monotonic() + 120
    while Path(victim.stdout.strip()).exists():  # it is removed after the members have stopped
        assert time.monotonic() < deadline
        time.sleep(0.02)
