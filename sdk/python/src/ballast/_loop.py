"""Runs the asynchronous code for synchronous callers, in one background thread.

So each rule exists once, calls from many threads share requests, and a hold is extended while its caller blocks.
"""

import asyncio
import os
import threading
from collections.abc import Coroutine
from typing import Any, TypeVar

T = TypeVar("T")

_loops: dict[int, asyncio.AbstractEventLoop] = {}  # by process, because a fork does not copy threads


def _loop() -> asyncio.AbstractEventLoop:
    if (pid := os.getpid()) not in _loops:
        loop = asyncio.new_event_loop()
        if _loops.setdefault(pid, loop) is loop:
            threading.Thread(target=loop.run_forever, name="ballast", daemon=True).start()
        else:  # another thread was faster
            loop.close()
    return _loops[pid]


def run(coroutine: Coroutine[Any, Any, T]) -> T:
    future = asyncio.run_coroutine_threadsafe(coroutine, _loop())
    try:
        return future.result()
    finally:
        future.cancel()  # if the caller was interrupted
