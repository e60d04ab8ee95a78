"""Lets concurrent changes share requests. No change waits for others: those that are ready go together."""

import asyncio
import time
from collections import defaultdict, deque
from collections.abc import Callable

from ._members import Members, Reply, Request, no_answer, not_sent
from ._wire import is_fragile, to_json

# Batches are small enough that this process prepares one while the cluster works on another.
MAX_IN_FLIGHT = 2
MAX_REQUESTS = 128
MAX_BYTES = 512 * 1024  # of paths and bodies; with the ids a batch stays below the member's 1 MiB

Waiting = tuple[Request, "asyncio.Future[Reply]"]


class Batcher:
    """Each kind of change has its own batches: a cluster that is low on memory delays holds, but not debits."""

    def __init__(self, members: Members) -> None:
        self._queues: dict[str, _Queue] = defaultdict(lambda: _Queue(members))

    def send(self, request: Request) -> "asyncio.Future[Reply]":
        kind = request.path.rpartition("/")[2]  # such as "debits" or "capture"; no path ends with an id
        return self._queues[kind].send(request)


class _Queue:
    def __init__(self, members: Members) -> None:
        self._members = members
        self._queue: deque[Waiting] = deque()
        self._senders: list[asyncio.Task[None]] = []
        # Behind a load balancer, these senders may be stuck. So they do not count, and take no further batch.
        self._overtaken: set[asyncio.Task[None] | None] = set()

    def send(self, request: Request) -> "asyncio.Future[Reply]":
        future: asyncio.Future[Reply] = asyncio.get_running_loop().create_future()
        self._queue.append((request, future))
        self._start_sender()
        return future

    def _start_sender(self, _ended: object = None) -> None:
        self._senders = [task for task in self._senders if not task.done()]
        self._overtaken.intersection_update(self._senders)
        if self._queue and len(self._senders) - len(self._overtaken) < MAX_IN_FLIGHT:
            self._senders.append(task := asyncio.create_task(self._drain()))
            # A program that ends cancels all tasks, and then waits for its blocks to void their holds.
            task.add_done_callback(self._start_sender)

    async def _drain(self) -> None:
        sender = asyncio.current_task()

        def on_overtaken() -> None:
            self._overtaken.add(sender)
            self._start_sender()

        while sender not in self._overtaken and (batch := self._take()):
            replies = [no_answer("The request was cancelled.", None)] * len(batch)
            try:
                replies = await self._send([request for request, _ in batch], on_overtaken)
            finally:
                for (request, future), reply in zip(batch, replies, strict=True):
                    if request.delivery:
                        request.delivery.end_try(reply)
                    if not future.cancelled():
                        future.set_result(reply)

    def _take(self) -> list[Waiting]:
        """Removes the next batch from the queue. Calls that were cancelled or have timed out are not sent."""
        batch: list[Waiting] = []
        size, now = 0, time.monotonic()
        while self._queue and len(batch) < MAX_REQUESTS:
            request, future = self._queue[0]
            size += len(request.path) + len(request.body)
            if batch and size > MAX_BYTES:
                break
            self._queue.popleft()
            if future.cancelled():
                continue
            if request.deadline <= now:
                future.set_result(not_sent("The request was not sent, because earlier ones took too long."))
            else:
                batch.append((request, future))
                if request.delivery:
                    request.delivery.begin_try()
        return batch

    async def _send(self, requests: list[Request], on_overtaken: Callable[[], None]) -> list[Reply]:
        if len(requests) > 1 or is_fragile(requests[0].path):  # a batch has its paths in the body
            reply = await self._members.send(_combined(requests), on_overtaken)
            if reply.body.get("code") != "no_such_path":  # members of release 0.2.0 take no batches
                return _split(reply, len(requests))
        return await asyncio.gather(*(self._members.send(request, on_overtaken) for request in requests))


def _combined(requests: list[Request]) -> Request:
    items = b",".join(
        b'{"path":"%b","key":%b,"attempt":"%d","body":%b}'
        % (r.path.encode(), to_json(r.id).encode(), r.attempt, r.body)
        for r in requests
    )
    deadline, try_timeout = max(r.deadline for r in requests), max(r.try_timeout for r in requests)
    resends = max(r.resends for r in requests)
    return Request("POST", "/v1/batch", b'{"requests":[%b]}' % items, deadline, try_timeout, resends=resends)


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
