"""Runs the application's callbacks outside the event loop, where they may block, and Django allows queries.

A caller that waits for its call runs them itself, so they share its transaction and cannot wait for its locks.
All others take turns in one thread.
"""

import asyncio
import contextvars
import os
import threading
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import suppress
from typing import TypeVar

T = TypeVar("T")

IDLE_SECONDS = 1.0
"""The thread ends soon, because nothing would renew its connection to a database."""


class Inbox:
    """The callbacks that one thread is to run. It needs no lock, because only one side can remove a callback."""

    def __init__(self) -> None:
        self._bell = threading.Lock()  # much cheaper than an Event; it is unlocked once it has rung
        self._bell.acquire()
        self._jobs: deque[Callable[[], None]] = deque()
        self._is_closed = False

    def ring(self) -> None:
        with suppress(RuntimeError):  # it has rung already
            self._bell.release()

    def offer(self, job: Callable[[], None]) -> bool:
        """Returns False if the thread has gone."""
        self._jobs.append(job)
        self.ring()
        if self._is_closed:
            with suppress(ValueError):
                self._jobs.remove(job)
                return False
        return True

    def serve(self, timeout: float) -> bool:
        """Waits for the bell, and runs what has come. Returns False if the bell has not rung."""
        if has_rung := self._bell.acquire(timeout=timeout):
            self._run_jobs()
        return has_rung

    def close(self) -> None:
        self._is_closed = True
        self._run_jobs()

    def _run_jobs(self) -> None:
        while self._jobs:
            with suppress(IndexError):
                self._jobs.popleft()()


callers_inbox: contextvars.ContextVar[Inbox | None] = contextvars.ContextVar("ballast_inbox", default=None)
_is_in_callback = contextvars.ContextVar("ballast_is_in_callback", default=False)
_shared: dict[int, Inbox] = {}
"""The inbox of the thread for callbacks, by process."""


def submit(callback: Callable[[], T]) -> "Future[T]":
    """Hands a callback over. Call it in an event loop."""
    outcome: Future[T] = Future()
    context = contextvars.copy_context()
    context.run(_is_in_callback.set, True)

    def job() -> None:
        if outcome.set_running_or_notify_cancel():
            try:
                outcome.set_result(context.run(callback))
            except Exception as error:
                outcome.set_exception(error)

    if not any(inbox and inbox.offer(job) for inbox in (callers_inbox.get(), _shared.get(os.getpid()))):
        _start_thread(job)
    return outcome


def _start_thread(first: Callable[[], None]) -> None:
    def work() -> None:
        try:
            while inbox.serve(IDLE_SECONDS):
                pass
        finally:
            inbox.close()

    inbox = _shared[os.getpid()] = Inbox()
    inbox.offer(first)
    try:
        threading.Thread(target=work, name="ballast-callbacks", daemon=True).start()
    except RuntimeError:  # Python starts no threads while it shuts down
        loop = asyncio.get_running_loop()
        asyncio._set_running_loop(None)
        try:
            inbox.close()
        finally:
            asyncio._set_running_loop(loop)


async def finish() -> None:
    """Waits for the callbacks that no caller runs, unless a callback would wait for itself."""
    reached: Future[None] = Future()
    reached.set_running_or_notify_cancel()
    inbox = _shared.get(os.getpid())
    if inbox and not _is_in_callback.get() and inbox.offer(lambda: reached.set_result(None)):
        await asyncio.wrap_future(reached)
