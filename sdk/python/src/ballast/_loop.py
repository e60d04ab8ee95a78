"""Runs the asynchronous code for synchronous callers, in one background thread.

So each rule exists once, calls from many threads share requests, and a hold is extended while its caller blocks.
"""

import asyncio
import os
import sys
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, TypeVar

T = TypeVar("T")


class _Resolver(ThreadPoolExecutor):
    """Runs the lookups of host names. Python's own pools take no more work once the main thread has ended."""

    def submit(self, function: Callable[..., T], /, *arguments: Any, **keywords: Any) -> "Future[T]":
        future: Future[T] = Future()

        def work() -> None:
            if future.set_running_or_notify_cancel():
                try:
                    future.set_result(function(*arguments, **keywords))
                except Exception as error:
                    future.set_exception(error)

        threading.Thread(target=work, name="ballast-resolver", daemon=True).start()
        return future


class _LoopThread(threading.Thread):
    def __init__(self) -> None:
        super().__init__(name="ballast", daemon=True)
        self.loop = asyncio.new_event_loop()
        self.loop.set_default_executor(_Resolver())

    def run(self) -> None:
        self.loop.run_forever()


_threads: dict[tuple[int, _LoopThread | None], _LoopThread] = {}


def _loop() -> asyncio.AbstractEventLoop:
    """Returns the loop that serves this thread. Each process has its own, because a fork does not copy threads.

    The garbage collector may run a caller's `finally` in a loop's own thread. That thread needs a second loop.
    """
    caller = threading.current_thread()
    key = os.getpid(), caller if isinstance(caller, _LoopThread) else None
    if key not in _threads:
        thread = _LoopThread()
        if _threads.setdefault(key, thread) is thread:
            thread.start()
        else:  # another thread was faster
            thread.loop.close()
    return _threads[key].loop


def run(coroutine: Coroutine[Any, Any, T]) -> T:
    if sys.is_finalizing():  # the background thread has stopped
        coroutine.close()
        raise RuntimeError("Python is shutting down, so the call was not sent.")
    future = asyncio.run_coroutine_threadsafe(coroutine, _loop())
    try:
        return future.result()
    finally:
        future.cancel()  # if the caller was interrupted
