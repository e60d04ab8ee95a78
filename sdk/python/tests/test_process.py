"""Calls while the process forks, collects garbage or ends. Each program runs in a process of its own."""

import os
import subprocess
import sys
import textwrap
from decimal import Decimal
from pathlib import Path

from ballast import Ballast
from ballast.testing import Cluster


def run(url: str, alice: str, program: str) -> None:
    environment = os.environ | {"BALLAST_URL": url, "PYTHONPATH": str(Path(__file__).parent.parent / "src")}
    source = f"import ballast\nalice = {alice!r}\n{textwrap.dedent(program)}"
    command = [sys.executable, "-W", "ignore::DeprecationWarning", "-c", source]
    ended = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=45)
    assert (ended.returncode, ended.stderr) == (0, "")


def test_a_child_that_exits_leaves_its_parents_hold_open(cluster: Cluster, client: Ballast, alice: str) -> None:
    program = """
        import os, sys
        with ballast.hold(alice, "1.00") as hold:
            if os.fork() == 0:
                sys.exit()
            os.wait()
            hold.capture("0.40")
    """
    run(cluster.url, alice, program)
    assert client.get_account(alice).available == Decimal("9.60")


def test_a_generator_that_holds_does_not_block_the_exit(cluster: Cluster, alice: str) -> None:
    program = """
        def answer():
            with ballast.hold(alice, "1.00"):
                yield "a word"

        words = answer()
        next(words)
    """
    run(cluster.url, alice, program)


def test_a_generator_may_be_collected_in_the_librarys_thread(cluster: Cluster, client: Ballast, alice: str) -> None:
    program = """
        import gc

        def answer(cycle, cost):
            with ballast.hold(alice, "1.00") as hold:
                try:
                    yield "a word"
                finally:
                    if cost:
                        hold.capture(cost)

        async def collect():
            gc.collect()

        gc.disable()
        for cost in ("0.40", None):
            cycle = []
            cycle.append(answer(cycle, cost))
            next(cycle[0])
        del cycle
        ballast._loop.run(collect(), inline=False)
    """
    run(cluster.url, alice, program)
    assert client.get_account(alice).available == Decimal("9.60")


def test_a_name_is_resolved_after_the_main_thread_has_ended(cluster: Cluster, client: Ballast, alice: str) -> None:
    program = """
        import atexit, threading

        def work():
            threading.main_thread().join()
            ballast.Ballast(timeout=10).debit(alice, "1.00")

        ballast.get_account(alice)
        threading.Thread(target=work).start()
        atexit.register(lambda: ballast.Ballast(timeout=10).debit(alice, "2.00"))
    """
    run(cluster.url.replace("127.0.0.1", "localhost"), alice, program)
    assert client.get_account(alice).available == 7


def test_asyncio_ends_while_calls_and_holds_run(cluster: Cluster, alice: str) -> None:
    program = """
        import asyncio

        async def main():
            client, working = ballast.AsyncBallast(), asyncio.Semaphore(0)

            async def work():
                async with client.hold(alice, "0.01"):
                    working.release()
                    while True:
                        await client.credit(alice, "0.01")

            tasks = [asyncio.create_task(work()) for _ in range(300)]
            for _ in tasks:
                await working.acquire()

        asyncio.run(main())
    """
    run(cluster.url, alice, program)


def test_a_generator_may_be_collected_while_a_line_is_logged(cluster: Cluster, client: Ballast, alice: str) -> None:
    program = """
        import gc, logging, os

        logging.basicConfig(level=logging.DEBUG, filename=os.devnull)  # the library logs each request
        answers = []

        def words():
            with ballast.hold(alice, "1.00") as hold, ballast.meter(alice, "1.00") as meter:
                try:
                    meter.add("0.10")
                    yield "a word"
                finally:
                    answers.extend([hold.capture("0.40"), ballast.debit(alice, "2.00")])

        class Collects:
            def __str__(self):
                return str(gc.collect())

        gc.disable()
        cycle = [words()]
        cycle.append(cycle)
        next(cycle[0])
        del cycle
        logging.info("%s", Collects())
        assert [str(answer.amount) for answer in answers] == ["0.40", "2.00"]
    """
    run(cluster.url, alice, program)
    assert client.get_account(alice).available == Decimal("7.50")


def test_a_call_gives_up_on_a_thread_that_is_blocked(cluster: Cluster, client: Ballast, alice: str) -> None:
    program = """
        import logging, os

        logging.basicConfig(level=logging.DEBUG, filename=os.devnull)
        ballast._loop.STALL_SECONDS = 1
        try:
            with logging.root.handlers[0].lock:
                ballast.debit(alice, "1.00")
        except ballast.UnknownOutcomeError as error:
            ballast._loop.STALL_SECONDS = 30
            ballast.debit(alice, "1.00", id=error.id)
        else:
            raise AssertionError("the library's thread was not blocked")
    """
    run(cluster.url, alice, program)
    assert client.get_account(alice).available == 9


def test_a_thread_that_cannot_start_fails_only_that_call(cluster: Cluster, alice: str) -> None:
    program = """
        import contextlib, threading, unittest.mock

        refusal = unittest.mock.patch.object(threading.Thread, "start", side_effect=RuntimeError("no more threads"))
        with refusal, contextlib.suppress(RuntimeError):
            ballast.get_account(alice)
            raise AssertionError("the thread was started")
        ballast.get_account(alice)
    """
    run(cluster.url, alice, program)


def test_a_program_that_ends_charges_its_meters(cluster: Cluster, client: Ballast, alice: str) -> None:
    program = """
        import asyncio

        async def main():
            global kept
            client = ballast.AsyncBallast()
            kept = await client.meter(alice, "1.00")
            await kept.add("0.20")
            hold = await client.hold(alice, "1.00").__aenter__()
            asyncio.create_task(hold.capture("0.40"))

        asyncio.run(main())
        meter = ballast.meter(alice, "1.00")
        meter.add("0.10")
    """
    run(cluster.url, alice, program)
    assert client.get_account(alice).available == Decimal("9.30")


def test_a_forked_worker_ends_its_meters_and_holds(cluster: Cluster, client: Ballast, alice: str) -> None:
    program = """
        import multiprocessing

        def words():
            with ballast.hold(alice, "2.00"), ballast.meter(alice, "1.00") as meter:
                meter.add("0.40")
                yield "a word"

        def work():
            global kept
            kept = ballast.meter(alice, "1.00")
            kept.add("0.10")
            next(words())

        worker = multiprocessing.get_context("fork").Process(target=work)
        worker.start()
        worker.join()
    """
    run(cluster.url, alice, program)
    account = client.get_account(alice)
    assert (account.posted, account.held) == (Decimal("9.50"), Decimal(0))


def test_an_interrupt_keeps_a_charge_and_voids_a_new_hold(cluster: Cluster, client: Ballast, alice: str) -> None:
    program = """
        import contextlib, unittest.mock
        from ballast._direct import DirectConnection

        def interrupted(call):
            with unittest.mock.patch.object(DirectConnection, "wait", side_effect=KeyboardInterrupt):
                for _ in range(100):  # on a busy machine, the event loop may have to make a call
                    with contextlib.suppress(KeyboardInterrupt):
                        call()
                        continue
                    return
            raise AssertionError("no call was made in its caller's thread")

        def hold():
            with ballast.hold(alice, "2.00"):
                pass

        ballast.get_account(alice)
        interrupted(hold)
        interrupted(lambda: ballast.charge(alice, "0.40", id=alice))
    """
    run(cluster.url, alice, program)
    assert client.get_account(alice).available == Decimal("9.60")
