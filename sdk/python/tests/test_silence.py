"""Calls leave a silent member as soon as another one can serve, and are not sent twice to a slow cluster."""

import asyncio
import itertools
import json
import socket
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from conftest import Answer, Proxy, Seen, problem, until

import ballast
from ballast import AsyncBallast, Ballast, _session, _watchdog
from ballast._direct import Direct
from ballast._http import Address, Exchange
from ballast._members import Members
from ballast._pool import Pool
from ballast._request import Reply
from ballast._timers import Timer
from ballast.testing import Cluster

PROBE = "/v1/clock"
Script = Callable[[Seen], Answer]


@pytest.fixture
def silence(monkeypatch: pytest.MonkeyPatch) -> Iterator[Script]:
    """A script that never answers. No try times out meanwhile, so only a probe can end the wait."""
    monkeypatch.setattr(_session, "FIRST_TRY_TIMEOUT", 60)
    ended = threading.Event()

    def wait(_: Seen) -> None:
        ended.wait()

    yield wait
    ended.set()


def test_all_waiting_calls_share_their_probes(proxy: Proxy, other: Proxy, silence: Script, alice: str) -> None:
    async def call() -> list[Any]:
        async with AsyncBallast([proxy.url, other.url], timeout=240) as client:
            proxy.then = silence
            debits = [client.debit(alice, "0.01") for _ in range(300)]
            return await asyncio.gather(client.get_account(alice), *debits)

    assert min(answer.available for answer in asyncio.run(call())) == 7
    assert other.seen[0].path == PROBE and proxy.count(PROBE) < 20


def test_a_call_passes_several_silent_members_at_once(proxy: Proxy, other: Proxy, silence: Script, alice: str) -> None:
    proxy.then = silence
    with Ballast([proxy.url, proxy.url + "/second", other.url], timeout=240) as client:
        assert client.debit(alice, "1.00").available == 9
    assert (other.seen[0].path, other.count("/v1/debits"), proxy.count("/second/v1/debits")) == (PROBE, 1, 0)


def test_the_wait_for_a_connection_counts_as_silence(
    proxy: Proxy, other: Proxy, alice: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    delays: list[float] = []

    def timer(delay: float, callback: Callable[[], object]) -> Timer:
        delays.append(delay)
        return Timer(delay, callback)

    monkeypatch.setattr(Direct, "_connect", lambda _self, _address, patience: time.sleep(patience))
    monkeypatch.setattr(_watchdog, "Timer", timer)
    with Ballast([proxy.url, other.url], timeout=240) as client:
        assert client.debit(alice, "1.00").available == 9
    assert delays[0] <= 0


def test_the_wait_for_a_connection_counts_against_the_deadline(proxy: Proxy, monkeypatch: pytest.MonkeyPatch) -> None:
    waits: list[float] = []
    start = Pool.start

    def connect(_self: Direct, _address: Address, patience: float) -> None:
        waits.append(patience)
        time.sleep(patience)

    def note(self: Pool, address: Address, exchange: Exchange, timeout: float, may_reuse: bool = True) -> None:
        waits.append(timeout)
        start(self, address, exchange, timeout, may_reuse)

    monkeypatch.setattr(Direct, "_connect", connect)
    monkeypatch.setattr(Pool, "start", note)
    with Ballast(proxy.url, timeout=240) as client:
        client.get_report("usd")  # one try of a report may take all the time
    assert waits[0] + waits[1] <= 240


def test_reads_that_are_cancelled_early_leave_a_silent_member(
    proxy: Proxy, other: Proxy, silence: Script, alice: str
) -> None:
    async def read() -> None:
        async with AsyncBallast([proxy.url, other.url], timeout=240) as client:
            reading = asyncio.create_task(client.get_account(alice))
            await asyncio.sleep(0)
            reading.cancel()
            await asyncio.to_thread(until, lambda: other.count(PROBE))

    proxy.then = silence
    asyncio.run(read())


@pytest.mark.usefixtures("silence")
def test_a_slow_write_is_sent_once(proxy: Proxy, other: Proxy, alice: str) -> None:
    answered: list[Seen] = []

    def slow(request: Seen) -> Answer:
        if request.path == PROBE:
            answered.append(request)
            return 200, {}
        until(lambda: len(answered) >= 2)
        return request.forward()

    def after_the_first_member(request: Seen) -> Answer:
        until(lambda: len(answered) >= other.count(PROBE))
        return request.forward()

    proxy.then, other.then = slow, after_the_first_member
    with Ballast([proxy.url, other.url], timeout=240) as client:
        assert not client.debit(alice, "1.00").replayed
    assert (proxy.count("/v1/debits"), other.count("/v1/debits")) == (1, 0)


@pytest.mark.parametrize("answer", [problem(503, "unavailable"), problem(401, "unauthenticated"), (200, "<html>")])
@pytest.mark.usefixtures("silence")
def test_a_call_stays_unless_another_member_can_serve(proxy: Proxy, other: Proxy, alice: str, answer: Answer) -> None:
    def pause(request: Seen) -> Answer:
        until(lambda: len(other.seen) >= 2)
        return request.forward()

    proxy.then, other.then = pause, lambda _: answer
    with Ballast([proxy.url, other.url], timeout=240) as client:
        client.debit(alice, "1.00")
    assert (proxy.count("/v1/debits"), other.count("/v1/debits")) == (1, 0)


@pytest.mark.usefixtures("silence")
def test_a_busy_member_is_not_silent(proxy: Proxy, other: Proxy, alice: str) -> None:
    def busy(request: Seen) -> Answer:
        if request.path == PROBE:
            return problem(429, "busy")
        until(lambda: proxy.count(PROBE) >= 2 or other.count("/v1/debits"))
        return request.forward()

    def after_the_first_member(request: Seen) -> Answer:
        until(lambda: proxy.count(PROBE) >= other.count(PROBE))
        return request.forward()

    proxy.then, other.then = busy, after_the_first_member
    with Ballast([proxy.url, other.url], timeout=240) as client:
        client.debit(alice, "1.00")
    assert (proxy.count("/v1/debits"), other.count("/v1/debits")) == (1, 0)


def test_a_call_pauses_from_its_second_abandonment_on(monkeypatch: pytest.MonkeyPatch) -> None:
    tries = itertools.count(1)

    async def abandon(members: Members, _: object) -> Reply:
        members.leave(member := members.current)
        if next(tries) == 50:
            return Reply(200, {})
        asked.append(member)
        return Reply(504, {"code": "no_answer", "detail": ""}, member=member, abandoned=True)

    asked: list[str] = []
    monkeypatch.setattr(Members, "send", abandon)
    monkeypatch.setattr(_session, "FIRST_PAUSE", 60)  # the first pause would outlast the call
    with Ballast("http://127.0.0.1:1,http://127.0.0.1:2") as client, pytest.raises(ballast.UnavailableError):
        client.get_clock()
    assert asked == ["http://127.0.0.1:1", "http://127.0.0.1:2"]


def test_a_distant_member_gets_no_probes(proxy: Proxy, alice: str) -> None:
    def delay(request: Seen) -> Answer:
        time.sleep(0.25)
        return request.forward()

    proxy.then, overdue_seconds = delay, 0
    with Ballast([proxy.url, "http://127.0.0.1:1"]) as client:
        for _ in range(6):
            begun = time.monotonic()
            client.debit(alice, "0.01")
            overdue_seconds += int(time.monotonic() - begun)
    # The first call cannot know the distance. A later one is overdue after a second, if the machine stalls.
    assert proxy.count(PROBE) <= 2 + 2 * overdue_seconds


def test_an_abandoned_try_is_in_doubt_if_it_was_sent(proxy: Proxy, other: Proxy, silence: Script) -> None:
    def deny(request: Seen) -> Answer:
        until(lambda: proxy.count("/v1/debits"))
        return (200, {}) if request.path == PROBE else problem(403, "permission_denied")

    proxy.then, other.then = silence, deny
    with Ballast([proxy.url, other.url], timeout=240) as client, pytest.raises(ballast.UnknownOutcomeError):
        client.debit("alice", "1.00")
    with socket.create_server(("127.0.0.1", 0)) as no_handshake:
        url = f"https://127.0.0.1:{no_handshake.getsockname()[1]}"
        with Ballast([url, other.url], timeout=240) as client, pytest.raises(ballast.PermissionDeniedError):
            client.debit("alice", "1.00")


def test_the_feed_leaves_a_silent_member(proxy: Proxy, other: Proxy, silence: Script) -> None:
    def part(sequence: int, *entries: object) -> bytes:
        fields = {"entries": entries, "sequence": sequence, "newest_sequence": sequence, "link": "7"}
        return json.dumps(fields).encode() + b"\n"

    def send_and_fall_silent(request: Seen) -> Answer:
        if request.path != PROBE:
            request.write(b"HTTP/1.0 200 OK\r\n\r\n" + part(1) + part(1) * 20 + part(2, {}))
            has_sent.set()
        return silence(request)

    def resume(request: Seen) -> Answer:
        has_sent.wait(30)
        return (200, {}) if request.path == PROBE else (200, part(3, {}).decode())

    has_sent = threading.Event()
    proxy.then, other.then = send_and_fall_silent, resume
    with Ballast([proxy.url, other.url], timeout=240) as client:
        sequences = list(itertools.takewhile(lambda n: n < 3, (part.sequence for part in client.watch())))
    assert (sequences[0], sequences[-1]) == (1, 2) and len(sequences) < 10  # most heartbeats are the library's own
    assert other.seen[0].path == PROBE
    assert other.count("/v1/feed?heartbeat=250ms&after_sequence=2&after_link=7") == 1


@pytest.mark.parametrize("more_urls", [[], ["http://127.0.0.1:1"]])
def test_no_probe_outlives_the_event_loop(proxy: Proxy, silence: Script, alice: str, more_urls: list[str]) -> None:
    is_probed = threading.Event()

    def probe() -> None:
        is_probed.set()
        silence(proxy.seen[0])

    def answer_after_a_probe(request: Seen) -> Answer:
        if request.path == PROBE:
            probe()
            return None
        is_probed.wait(30)
        return request.forward()

    async def work(working: asyncio.Event) -> None:
        async with AsyncBallast([proxy.url, *more_urls], timeout=240).hold(alice, "1.00"):
            proxy.then, proxy.probe = answer_after_a_probe, probe
            working.set()
            await asyncio.Future()

    async def main() -> asyncio.Task[None]:
        task = asyncio.create_task(work(working := asyncio.Event()))
        await asyncio.wait_for(working.wait(), 60)
        return task

    loop = asyncio.run(main()).get_loop()  # the hold is voided after all tasks were cancelled
    assert is_probed.is_set()
    assert not asyncio.all_tasks(loop)


def fake_names(monkeypatch: pytest.MonkeyPatch, addresses: Callable[[], list[str]]) -> None:
    def look_up(_: object, port: int, *__: object, **___: object) -> list[Any]:
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", (address, port)) for address in addresses()]

    monkeypatch.setattr(socket, "getaddrinfo", look_up)


def test_a_slow_lookup_is_not_begun_again(cluster: Cluster, alice: str, monkeypatch: pytest.MonkeyPatch) -> None:
    lookups = itertools.count()

    def slowly() -> list[str]:
        next(lookups)
        time.sleep(1.2)
        return ["127.0.0.1"]

    fake_names(monkeypatch, slowly)
    monkeypatch.setattr(Members, "_count_silent", lambda _: asyncio.sleep(0))  # a probe has its own lookup
    monkeypatch.setattr(_session, "FIRST_TRY_TIMEOUT", 1)
    with Ballast(cluster.url.replace("127.0.0.1", "localhost")) as client:
        assert client.get_account(alice).available == 10
    assert next(lookups) == 1


def test_a_name_whose_first_address_is_silent(proxy: Proxy, monkeypatch: pytest.MonkeyPatch) -> None:
    port = int(proxy.url.rpartition(":")[2])
    proxy.then = lambda _: (200, {})
    try:
        silent = socket.create_server(("127.0.0.2", port), backlog=0)
    except OSError:
        pytest.skip("This system has only one loopback address.")
    with silent, socket.create_connection(("127.0.0.2", port)):  # with a full backlog, further packets are dropped
        fake_names(monkeypatch, lambda: ["127.0.0.2", "127.0.0.1"])
        with Ballast(f"http://localhost:{port}") as client:
            client.get_clock()
    assert len(proxy.seen) == 1


def test_with_one_url_a_stuck_request_is_resent_although_a_probe_is_stuck_too(
    proxy: Proxy, silence: Script, alice: str
) -> None:
    probes = itertools.count()

    def probe() -> int:
        until(lambda: proxy.seen)
        if next(probes) == 0:
            silence(proxy.seen[0])
        return 1

    proxy.script, proxy.probe = [silence], probe
    with Ballast(proxy.url, timeout=240) as client:
        assert client.debit(alice, "1.00").available == 9
    assert next(probes) >= 2


@pytest.mark.parametrize(("silent", "tries"), [(0, 1), (1, 5)])
@pytest.mark.usefixtures("silence")
def test_with_one_url_a_slow_call_is_resent_a_few_times_and_only_if_a_member_is_silent(
    proxy: Proxy, alice: str, silent: int, tries: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    sent: list[float] = []
    probed: list[int] = []
    send = Members.send

    async def count(*arguments: Any) -> Reply:
        sent.append(time.monotonic())
        return await send(*arguments)

    def probe() -> int:
        probed.append(len(sent))
        return silent

    def slow(request: Seen) -> Answer:
        until(lambda: probed.count(tries) >= 3)
        return request.forward()

    monkeypatch.setattr(Members, "send", count)
    proxy.then, proxy.probe = slow, probe
    with Ballast(proxy.url, timeout=240) as client:
        assert client.debit(alice, "1.00").available == 9
    assert len(sent) == tries
    assert all(later - earlier >= 0.15 * 2**i for i, (earlier, later) in enumerate(itertools.pairwise(sent)))


def test_with_one_url_stuck_requests_block_no_others(proxy: Proxy, silence: Script, alice: str) -> None:
    async def call() -> None:
        async with AsyncBallast(proxy.url, timeout=240) as client:
            stuck: list[asyncio.Task[Any]] = []
            for _ in range(3):
                stuck.append(asyncio.create_task(client.debit(alice, "1.00")))
                await asyncio.to_thread(until, lambda: len(proxy.script) == 3 - len(stuck))
            assert (await client.debit(alice, "1.00")).available == 9
            assert all(task.cancel() for task in stuck)

    proxy.script, proxy.probe = [silence] * 3, lambda: 0
    asyncio.run(call())


@pytest.mark.usefixtures("silence")
def test_with_one_url_a_slow_lease_of_top_ups_is_not_resent(proxy: Proxy) -> None:
    probes = 0

    def probe() -> int:
        nonlocal probes
        probes += 1
        return 1

    def slow(_: Seen) -> Answer:
        until(lambda: probes >= 3)
        return 200, {"top_ups": []}

    proxy.then, proxy.probe = slow, probe
    with Ballast(proxy.url, timeout=240) as client:
        client.lease_top_ups()
    assert len(proxy.seen) == 1
