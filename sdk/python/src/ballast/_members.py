"""Chooses a member, and sends one request to it."""

import asyncio
import logging
import re
import time
from collections.abc import Callable, Sequence

from . import _direct
from ._balancer import BalancerWatchdog
from ._cluster import Cluster, Home
from ._direct import Direct, DirectConnection
from ._fallbacks import Fallbacks
from ._http import Exchange, Response, address_of
from ._inline import enter_loop
from ._move import move_if_gone
from ._pool import Pool
from ._request import Reply, Request, no_answer, not_sent, reply_of_failure, reply_of_response, reply_of_stranger
from ._token import Token
from ._watchdog import LEAST_PATIENCE, Peers, Watchdog

# If the first name server is silent, the system asks the next one after 5 s.
LOOKUP_SECONDS = 6.0
# A member answers every request within 10 s.
PROBE_TIMEOUT = 12.0
CANCELLED = "The request was cancelled."
_LABEL_IN_QUERY = re.compile(r"([?&](?:label|search)=)[^&]*")

_log = logging.getLogger("ballast.http")


class Members:
    """The connections to a cluster. All requests go to one member, until it fails or falls silent."""

    def __init__(self, urls: Sequence[str], cluster: Cluster, token: Token, ca: str | None, timeout: float) -> None:
        self._urls, self._index = urls, 0
        self.cluster, self.token = cluster, token
        self._peers = Peers(urls, cluster.learned, self._probe, self._replace, min(LEAST_PATIENCE, timeout / 8))
        self._watchdogs: dict[tuple[str, bool], Watchdog | BalancerWatchdog] = {}
        self._fallbacks = Fallbacks(self._peers, cluster)
        self._headers = b"Content-Type: application/json\r\nUser-Agent: ballast-python\r\n" + self._fallbacks.header
        self.pool = Pool(ca)
        self._direct = Direct(self.pool)
        self._move: asyncio.Task[None] | None = None

    @property
    def current(self) -> str:
        return self._fallbacks.in_use or self._urls[self._index]

    @property
    def _has_choice(self) -> bool:
        return len(self._urls) + len(self._peers.learned) > 1

    def _watchdog(self, member: str) -> Watchdog | BalancerWatchdog:
        """Returns the watchdog that a member's calls share. Its kind changes when the client learns a second URL."""
        key = member, self._has_choice
        return self._watchdogs.get(key) or self._watchdogs.setdefault(key, self.new_watchdog(member))

    def new_watchdog(self, member: str) -> Watchdog | BalancerWatchdog:
        if self._has_choice:
            return Watchdog(member, self._peers)
        return BalancerWatchdog(self._count_silent, self._peers)

    def leave(self, member: str | None) -> None:
        """Moves on to the next member, unless another call has done so."""
        if member == self.current and not self.pool.is_closed:
            self._index = (self._index + 1) % len(self._urls)
            self._fallbacks.search(member)

    def _replace(self, silent: str, substitute: str) -> None:
        if substitute not in self._urls:
            if self._fallbacks.in_use in (None, silent):
                self._fallbacks.use(substitute)
        elif silent == self.current:
            self._index = self._urls.index(substitute)
            self._fallbacks.use(None)

    async def _probe(self, member: str, is_watched: bool) -> bool:
        """Reads the clock, which every role may do.

        A busy member answers 429. It keeps its calls, because it is not silent, but it takes over no others.
        """
        home = self.cluster.home
        exchange = await self._read_clock(member, home.header)
        status = self.reply_of(exchange, member, home).status
        is_own = self.cluster.home.admits(exchange.response.headers.get(b"ballast-cluster")) if status < 500 else False
        return is_own and (status == 200 or (is_watched and status == 429))

    async def _count_silent(self) -> int | None:
        """Returns how many members are silent, or None if the probe has failed."""
        member, home = self.current, self.cluster.home
        exchange = await self._read_clock(member, home.header + b"Ballast-Probe: 1\r\n")
        silent = exchange.response.headers.get(b"ballast-silent-members", b"0")
        return int(silent) if self.reply_of(exchange, member, home).status == 200 and silent.isdigit() else None

    async def _identify(self, member: str) -> bytes | None:
        """Names a cluster that does not exist, because even a member without a leader refuses that at once."""
        url = member if member in self._urls else member.partition("/cluster/")[0]
        exchange = await self._read_clock(url, b"Ballast-Cluster: ?\r\n", may_reuse=False)
        if exchange.error or not reply_of_response(exchange.response, url):
            return None
        return exchange.response.headers.get(b"ballast-cluster", b"")

    async def _read_clock(self, member: str, headers: bytes, may_reuse: bool = True) -> Exchange:
        message = self.message(member, "GET", "/v1/clock", headers)
        exchange = Exchange(message, PROBE_TIMEOUT, time.monotonic() + PROBE_TIMEOUT)
        self.pool.start(address_of(member), exchange, PROBE_TIMEOUT, may_reuse)
        try:
            await exchange.wait()
        finally:
            exchange.end()
        return exchange

    async def close(self) -> None:
        self._fallbacks.stop()
        for watchdog in self._watchdogs.values():
            watchdog.disarm()
        for task in self._peers.tasks:
            task.cancel()
        self.pool.close()
        self._direct.close()
        await asyncio.sleep(0)  # the loop closes the sockets

    def message(self, member: str, method: str, path: str, headers: bytes, body: bytes = b"") -> bytes:
        address = address_of(member)
        return address.message(method, path, self._headers + (address.login or self.token.header()) + headers, body)

    def start(self, member: str, request: Request, exchange: Exchange) -> None:
        """Sends a request in the event loop. It leaves time for a lookup, which the next try would begin again."""
        address = address_of(member)
        timeout = request.try_timeout + (0 if address.ip_version else LOOKUP_SECONDS)
        self.pool.start(address, exchange, min(timeout, request.deadline - time.monotonic()))

    async def send(self, request: Request, on_overtaken: Callable[[], None] | None = None) -> Reply:
        """Makes one try in the event loop."""
        home, member = self.cluster.home, self.current
        if reply := self._obstacle(request, home):
            return reply
        exchange = self._exchange(request, member, home)
        self.start(member, request, exchange)
        try:
            await self._watchdog(member).wait(exchange, resends=request.resends, on_overtaken=on_overtaken)
        finally:
            exchange.end()
        return self._checked(request, self.reply_of(exchange, member, home), member)

    async def send_inline(self, request: Request) -> Reply | None:
        """Makes one try in a blocking caller's thread. Returns None if it has sent nothing."""
        home, member = self.cluster.home, self.current
        if len(request.path) + len(request.body) > _direct.MAX_BYTES or self._obstacle(request, home):
            return None
        exchange, reply = self._exchange(request, member, home), None
        if request.delivery:
            request.delivery.begin_try()
        try:
            await self._exchange_inline(request, member, exchange)
            if not exchange.is_sent and not exchange.error:
                return None
            if exchange.error or not self._fallbacks.is_routine(member, exchange.response):
                await enter_loop()
                reply = self.reply_of(exchange, member, home)
            elif not (reply := reply_of_response(exchange.response, member)):
                reply = reply_of_stranger(exchange.response, member)
            return self._checked(request, reply, member)
        finally:
            if request.delivery:
                request.delivery.end_try(reply or (no_answer if exchange.is_sent else not_sent)(CANCELLED, member))

    async def _exchange_inline(self, request: Request, member: str, exchange: Exchange) -> None:
        """Blocks until the answer is overdue. From then on, the event loop waits for it, with a watchdog."""
        if not self._direct.turn.acquire(blocking=False):
            return
        connection: DirectConnection | None = None
        interrupt: BaseException | None = None
        is_overdue = False
        try:
            patience = min(self._peers.patience(), request.try_timeout)
            if connection := self._direct.take(address_of(member), patience):
                connection.send(exchange)
                connection.wait(exchange, patience)
            else:
                is_overdue = time.monotonic() - exchange.begun >= patience
            if connection and exchange.is_ready:
                self._peers.latencies.append(time.monotonic() - exchange.begun)
                finished, connection = connection, None
                self._direct.put_back(finished, exchange)
        except BaseException as error:  # from the handler of a signal, or from gevent
            interrupt = error
        finally:
            self._direct.turn.release()
        if not connection and not interrupt and not is_overdue:
            return
        exchange.release = connection.close if connection else None
        try:
            await enter_loop(interrupt)
            if is_overdue:  # the loop connects again, and the watchdog counts the time that has passed
                self.start(member, request, exchange)
            elif connection and exchange.is_sent:
                connection.hand_over(exchange)
            else:
                return
            await self._watchdog(member).wait(exchange, resends=request.resends)
        finally:
            exchange.end()

    def _obstacle(self, request: Request, home: Home) -> Reply | None:
        if request.deadline <= time.monotonic() or self.pool.is_closed:
            return not_sent("The request was not sent.")
        return request.address_to(home)

    def _exchange(self, request: Request, member: str, home: Home) -> Exchange:
        headers = home.header
        if request.id is not None:
            headers += b"Idempotency-Key: %b\r\n" % request.id.encode()
        if request.attempt > 1:
            headers += b"Idempotency-Attempt: %d\r\n" % request.attempt
        message = self.message(member, request.method, request.path, headers, request.body)
        timeout = min(request.try_timeout, request.deadline - time.monotonic())
        return Exchange(message, timeout, request.deadline + 1)

    def _checked(self, request: Request, reply: Reply, member: str) -> Reply:
        if _log.isEnabledFor(logging.DEBUG):  # the value of a label must be erasable
            path = _LABEL_IN_QUERY.sub(r"\1...", request.path)
            _log.debug("%s %s%s: %d", request.method, member.rpartition("@")[2], path, reply.status)
        if request.id and reply.status == 200 and "operation" not in reply.body and "replayed" not in reply.body:
            return no_answer(f"{member} sent an answer that does not name the change.", member)
        return reply

    def reply_of(self, exchange: Exchange, member: str, home: Home) -> Reply:
        """Reads an exchange that has ended, and learns from it."""
        response = exchange.response
        if exchange.error:
            return reply_of_failure(exchange, member)
        if not (reply := reply_of_response(response, member)):
            return reply_of_stranger(response, member)
        if response.status == 404 and member not in self._urls and b"ballast-other-members" not in response.headers:
            return no_answer(f"{member} does not know this cluster's URL.", member)
        if (problem := self.note(response, member, home)) and reply.status == 503:
            return not_sent(problem, member, reason="other_cluster")
        return reply

    def note(self, response: Response, member: str, home: Home) -> str | None:
        """Learns from a member's answer. Returns the problem if the member belongs to another cluster."""
        is_current = home is self.cluster.home and not self.pool.is_closed
        if home.admits(response.headers.get(b"ballast-cluster")):
            if is_current:
                self._fallbacks.note(member, response)
            return None
        problem = (
            f"{member} belongs to another cluster than this client's cluster {home.id}, or to a member from before a "
            "restore. Check the client's addresses. See docs/guides/libraries.md#another-cluster-at-an-address."
        )
        if is_current:
            self.cluster.warn_once(member, problem)
            if not self._move or self._move.done():
                self._move = self._peers.start(move_if_gone(self.cluster, self._peers, self._identify))
        return problem
