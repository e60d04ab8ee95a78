"""Runs the asynchronous code for synchronous callers, in one background thread.

So each rule exists once, calls from many threads share requests, and a hold is extended while its caller blocks.

The garbage collector runs a caller's `finally` in any thread, also in one that holds a lock which the background thread
needs, such as that of a logging handler. So a change that is made there is sent, but nothing waits for it.
"""

import asyncio
import atexit
import contextvars
import gc
import multiprocessing.util
import os
import sys
import threading
from collections.abc import Callable, Coroutine, Iterator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import suppress
from functools import partial
from typing import Any, TypeVar

from . import _background, _callbacks
from ._errors import UnavailableError, unknown_outcome
from ._wire import Record

T = TypeVar("T")
R = TypeVar("R", bound=Record)

STALL_SECONDS = 10
"""Calls end by their own timeouts, unless the background thread is blocked. After this time a caller gives up on it."""
HEAD_START = 1.0
"""For how many seconds a call waits for a change that its thread has sent without waiting."""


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


def _hide_from_other_greenlets(loop: asyncio.AbstractEventLoop) -> None:
    """Under gevent a thread is a greenlet, but asyncio would show its running loop to all greenlets."""
    greenlet = sys.modules.get("greenlet")
    if not greenlet or (own := greenlet.getcurrent()).parent is None:
        return
    hidden = asyncio._get_running_loop()

    def swap(event: str, origin_and_target: tuple[object, object]) -> None:
        nonlocal hidden
        if origin_and_target.count(own) == 1:
            shown, hidden = hidden, asyncio._get_running_loop()
            asyncio._set_running_loop(shown)
        if earlier:
            earlier(event, origin_and_target)

    asyncio._set_running_loop(None)
    earlier = greenlet.settrace(swap)
    if sys.platform != "win32":
        os.register_at_fork(after_in_child=loop.stop)  # a fork copies greenlets, unlike threads


class _LoopThread(threading.Thread):
    def __init__(self) -> None:
        super().__init__(name="ballast", daemon=True)
        self.loop = asyncio.new_event_loop()
        self.loop.set_default_executor(_Resolver())

    def run(self) -> None:
        _hide_from_other_greenlets(self.loop)
        process = os.getpid()
        self.loop.run_forever()
        if os.getpid() != process:  # a greenlet's copy must not end, because `threading` has forgotten it
            threading.Event().wait()
        self.loop.close()


_threads: dict[tuple[int, _LoopThread | None], _LoopThread] = {}


def _loop(beside: _LoopThread | None = None) -> asyncio.AbstractEventLoop:
    """Returns the library's loop. Each process has its own, because a fork does not copy threads.

    A finalizer that runs in a loop's thread and reads from Ballast needs a second loop `beside` that one.
    """
    key = os.getpid(), beside
    if key not in _threads:
        thread = _LoopThread()
        try:
            thread.start()
        except RuntimeError:  # the process may have no more threads, and the next call tries again
            thread.loop.close()
            raise
        if _threads.setdefault(key, thread) is not thread:  # another thread was faster
            thread.loop.call_soon_threadsafe(thread.loop.stop)
    return _threads[key].loop


class _Caller(threading.local):
    start: object = None
    """The details with which the collector last started in this thread."""
    sent: "Future[Any] | None" = None
    """The newest change for which this thread has not waited."""


class _Collector:
    """Has the details with which the collector last started or stopped, in any thread."""

    __slots__ = ("start",)
    start: object


_Collector.stop = _Collector.start  # type: ignore[attr-defined,misc]
_caller, _collector = _Caller(), _Collector()
_collector.start = {}
# The collector calls these with "start" or "stop" and new details. They run no Python code, because
# the handler of a signal could run there, and Python would swallow its KeyboardInterrupt or SystemExit.
_watchers = [partial(setattr, _caller), partial(setattr, _collector)]
gc.callbacks.extend(_watchers)


def own_thread() -> _LoopThread | None:
    thread = threading.current_thread()
    return thread if isinstance(thread, _LoopThread) else None


def in_finalizer() -> bool:
    """Reports whether the garbage collector runs the caller. Nothing else runs a caller's code in our own thread."""
    return _caller.start is _collector.start or own_thread() is not None


def submit(coroutine: Coroutine[Any, Any, T], beside: _LoopThread | None = None) -> "Future[T]":
    try:
        if sys.is_finalizing():  # the background thread has stopped
            raise RuntimeError("Python is shutting down, so the call was not sent.")
        return asyncio.run_coroutine_threadsafe(coroutine, _loop(beside))
    except RuntimeError:
        coroutine.close()
        raise


def _result(future: "Future[T]", inbox: _callbacks.Inbox, id: str | None, changes: bool) -> T:
    """Waits for as long as the loop runs. It counts seconds, so that a process that was stopped does not give up."""
    silent, alive = 0, None
    future.add_done_callback(lambda _: inbox.bell.set())
    while not future.done():
        if inbox.serve(timeout=1):
            continue
        if alive is None or alive.is_set():
            silent, alive = 0, threading.Event()
            _loop(own_thread()).call_soon_threadsafe(alive.set)
        elif (silent := silent + 1) >= STALL_SECONDS:
            detail = f"The library's thread has been blocked for {STALL_SECONDS} s. Does this thread hold a lock?"
            error = UnavailableError({"code": "unavailable", "detail": detail}, id)
            raise unknown_outcome(error) if changes else error
    return future.result()


def run(coroutine: Coroutine[Any, Any, T], id: str | None = None, changes: bool = False, keeps: bool = False) -> T:
    """Returns the result of a call. If the caller is interrupted, the call is cancelled, unless it `keeps` running.

    `id` and `changes` say which error fits if the background thread is blocked.
    """
    if _caller.sent and not in_finalizer():
        earlier, _caller.sent = _caller.sent, None
        wait([earlier], HEAD_START)
    inbox, context = _callbacks.Inbox(), contextvars.copy_context()
    context.run(_callbacks.callers_inbox.set, inbox)
    future = context.run(submit, coroutine, own_thread())
    try:
        return _result(future, inbox, id, changes)
    finally:
        if not keeps:
            future.cancel()
        inbox.close()


def send(coroutine: Coroutine[Any, Any, T], what: str) -> "Future[T]":
    """Starts a change without waiting for it. If it fails, that is logged."""

    async def keep_running() -> T:
        task = _background.start(None, coroutine)
        task.add_done_callback(lambda _: _background.log_failure(what, task.exception()))
        return await task

    future = _caller.sent = submit(keep_running())
    return future


def change(coroutine: Coroutine[Any, Any, R], answer: type[R], id: str, keeps: bool = False) -> R:
    """Makes a change. In a finalizer it returns at once, and the answer waits when a field is first read."""
    if in_finalizer():
        return answer(_LateFields(send(coroutine, f"The change {id}"), id))
    return run(coroutine, id, changes=True, keeps=keeps)


def run_or_send(coroutine: Coroutine[Any, Any, T], id: str | None = None) -> T | None:
    """Makes a charge, even if the caller is interrupted. In a finalizer it returns None at once."""
    if in_finalizer():
        send(coroutine, "A charge")
        return None
    return run(coroutine, id, changes=True, keeps=True)


class _LateFields(Mapping[str, Any]):
    def __init__(self, answer: "Future[R]", id: str) -> None:
        self._answer, self._id = answer, id

    def _fields(self) -> dict[str, Any]:
        if own_thread() and not self._answer.done():
            raise RuntimeError(f"The change {self._id} is being sent. This finalizer cannot wait for its answer.")
        return _result(self._answer, _callbacks.Inbox(), self._id, changes=True).to_dict()

    def __getitem__(self, name: str) -> Any:
        return self._fields()[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._fields())

    def __len__(self) -> int:
        return len(self._fields())


@atexit.register
def _finish() -> None:
    """Charges open meters, and waits for the changes that nothing else waits for."""
    if (os.getpid(), None) in _threads:
        with suppress(UnavailableError):
            run(_background.finish())
            run(_background.finish())  # the charges that failed just now
            run(_callbacks.finish())
    if "gevent" in sys.modules:  # its thread-local values raise while Python shuts down
        gc.callbacks[:] = [callback for callback in gc.callbacks if callback not in _watchers]


def _finish_with_worker(_: object = None) -> None:
    """A worker of multiprocessing that was forked runs no atexit handlers, only the finalizers that it has added."""
    multiprocessing.util.Finalize(None, _finish, exitpriority=0)


_finish_with_worker()  # this process may be such a worker
multiprocessing.util.register_after_fork(_finish, _finish_with_worker)
