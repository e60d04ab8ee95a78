"""Lets concurrent changes share requests. No change waits for others: those that are ready go together."""

import asyncio
from collections import defaultdict
from collections.abc import Callable

from ._backlog import Backlog, Waiting
from ._cluster import Binding
from ._members import CANCELLED, Members
from ._request import Reply, Request, no_answer
from ._wire import is_fragile, to_json

# Batches are small enough that this process prepares one while the cluster works on another.
MAX_IN_FLIGHT = 2
MAX_REQUESTS = 128
MAX_BYTES = 512 * 1024  # of paths and bodies; with the ids a batch stays below the member's 1 MiB
# The limit if earlier batches may be stuck behind a load balancer.
MAX_WITH_OVERTAKEN = 8
# A busy member answers at once. Without a pause, it would get the whole backlog at once.
BUSY_PAUSE = 0.25
# The kinds of changes that finish work, or keep its hold.
FINISHING = ("charges", "capture", "void", "extend")


class Batcher:
    """Each kind of change has its own batches: a cluster that is low on memory delays holds, but not debits."""

    def __init__(self, members: Members) -> None:
        finishing = {kind: _Queue(members, []) for kind in FINISHING}
        self._queues = defaultdict(lambda: _Queue(members, list(finishing.values())), finishing)

    def send(self, request: Request) -> "asyncio.Future[Reply]":
        kind = request.path.rpartition("/")[2]  # such as "debits" or "capture"; no path ends with an id
        return self._queues[kind].send(request)


class _Queue:
    def __init__(self, members: Members, gives_way_to: "list[_Queue]") -> None:
        self._members, self._gives_way_to = members, gives_way_to
        self._queue = Backlog(MAX_IN_FLIGHT * MAX_REQUESTS)
        self._senders: list[asyncio.Task[None]] = []
        # Behind a load balancer, these senders may be stuck. So they do not count, and take no further batch.
        self._overtaken: set[asyncio.Task[None] | None] = set()

    def send(self, request: Request) -> "asyncio.Future[Reply]":
        future = self._queue.add(request)
        self._start_sender()
        return future

    def _start_sender(self, _ended: object = None) -> None:
        if not self._queue:
            return
        self._senders = [task for task in self._senders if not task.done()]
        self._overtaken.intersection_update(self._senders)
        if len(self._senders) < min(MAX_IN_FLIGHT + len(self._overtaken), MAX_WITH_OVERTAKEN):
            self._senders.append(task := asyncio.create_task(self._drain()))
            # A program that ends cancels all tasks, and then waits for its blocks to void their holds.
            task.add_done_callback(self._start_sender)

    async def _drain(self) -> None:
        sender = asyncio.current_task()

        def on_overtaken() -> None:
            self._overtaken.add(sender)
            self._start_sender()

        while self._queue and sender not in self._overtaken and (batch := self._take()):
            replies: list[Reply] = []
            try:
                replies = await self._send([call.request for call in batch], on_overtaken)
            finally:
                replies = replies or [no_answer(CANCELLED, None)] * len(batch)
                for (request, future, _), reply in zip(batch, replies, strict=True):
                    if request.delivery:
                        request.delivery.end_try(reply)
                    if not future.cancelled():
                        future.set_result(reply)
            self._queue.note_replies(replies)
            if len(self._queue) >= MAX_REQUESTS and all(reply.body.get("code") == "busy" for reply in replies):
                await asyncio.sleep(BUSY_PAUSE)

    def _take(self) -> list[Waiting]:
        """Removes the next batch from the queue. It is half as large while changes that finish work pile up."""
        gives_way = any(len(other._queue) > MAX_IN_FLIGHT * MAX_REQUESTS for other in self._gives_way_to)
        batch, home = [], self._members.cluster.home
        for call in self._queue.take(MAX_REQUESTS // 2 if gives_way else MAX_REQUESTS, MAX_BYTES):
            if obstacle := call.request.address_to(home):
                call.future.set_result(obstacle)
                continue
            if call.request.delivery:
                call.request.delivery.begin_try()
            batch.append(call)
        return batch

    async def _send(self, requests: list[Request], on_overtaken: Callable[[], None]) -> list[Reply]:
        if len(requests) > 1 or is_fragile(requests[0].path):  # a batch has its paths in the body
            return _split(await self._members.send(_combined(requests), on_overtaken), len(requests))
        return [await self._members.send(requests[0], on_overtaken)]


def _combined(requests: list[Request]) -> Request:
    items = b",".join(
        b'{"path":"%b","key":%b,"attempt":"%d","body":%b}'
        % (r.path.encode(), to_json(r.id).encode(), r.attempt, r.body)
        for r in requests
    )
    deadline, try_timeout = max(r.deadline for r in requests), max(r.try_timeout for r in requests)
    body, resends, binding = b'{"requests":[%b]}' % items, max(r.resends for r in requests), Binding(requests[0].home)
    return Request("POST", "/v1/batch", body, deadline, try_timeout, resends=resends, binding=binding)


def _split(reply: Reply, count: int) -> list[Reply]:
    if reply.status != 200:
        return [reply] * count
    try:
        replies = [
            Reply(answer["status"], answer["body"], answer["replayed"], reply.member)
            for answer in reply.body["answers"]
        ]
    except (KeyError, TypeError):
        replies = []
    if len(replies) != count:
        return [no_answer(f"{reply.member} did not answer each request of a batch.", reply.member)] * count
    return replies
