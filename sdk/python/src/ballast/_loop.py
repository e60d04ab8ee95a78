"""Runs the asynchronous code for synchronous callers, so that each rule exists once.

A call begins inline, in its caller's thread. If it needs an event loop, it moves to one background thread. There, calls
from many threads share requests, retries wait, and a hold is extended while its caller blocks.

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
import traceback
from collections import deque
from collections.abc import Callable, Coroutine, Generator, Iterator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import suppress
from functools import partial
from typing import Any, Generic, TypeVar, cast

from . import _background, _callbacks
from ._errors import UnavailableError, unknown_outcome
from ._inline import is_inline
from ._wire import Record

T = TypeVar("T")
R = TypeVar("R", bound=Record)
OnLeave = Callable[[], object] | None
"""Runs in the library's loop if a call goes on after its caller has gone."""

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
        self.loop = asyncio.SelectorEventLoop()  # the default loop of Windows cannot take over a caller's socket
        self.loop.set_default_executor(_Resolver())
        self._arrivals: deque[Callable[[], None]] = deque()
        self._is_woken = False

    def hand(self, job: Callable[[], None]) -> None:
        """Runs a job in the loop. Jobs that come together wake the loop only once."""
        self._arrivals.append(job)
        if not self._is_woken:
            self._is_woken = True
            self.wake()

    def wake(self) -> None:
        self.loop.call_soon_threadsafe(self._run_arrivals, context=contextvars.Context())

    def _run_arrivals(self) -> None:
        self._is_woken = False
        while self._arrivals:
            self._arrivals.popleft()()

    def run(self) -> None:
        _hide_from_other_greenlets(self.loop)
        process = os.getpid()
        self.loop.run_forever()
        if os.getpid() != process:  # a greenlet's copy must not end, because `threading` has forgotten it
            threading.Event().wait()
        self.loop.close()


_threads: dict[tuple[int, _LoopThread | None], _LoopThread] = {}


def current() -> asyncio.AbstractEventLoop:
    """Returns the running loop. For code that runs inline, it returns the loop to which that code would move."""
    return asyncio._get_running_loop() or _thread().loop


def _thread(beside: _LoopThread | None = None) -> _LoopThread:
    """Returns the library's thread. Each process has its own, because a fork does not copy threads.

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
    return _threads[key]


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


def _refuse_at_shutdown(coroutine: Coroutine[Any, Any, Any]) -> None:
    if sys.is_finalizing():  # the background thread has stopped
        coroutine.close()
        raise RuntimeError("Python is shutting down, so the call was not sent.")


def _thread_for(coroutine: Coroutine[Any, Any, Any], beside: _LoopThread | None = None) -> _LoopThread:
    try:
        return _thread(beside)
    except RuntimeError:
        coroutine.close()
        raise


def submit(coroutine: Coroutine[Any, Any, T]) -> "Future[T]":
    _refuse_at_shutdown(coroutine)
    return asyncio.run_coroutine_threadsafe(coroutine, _thread_for(coroutine).loop)


class _Call(Generic[T]):
    """The rest of a blocking call, which runs in the library's loop.

    Each step runs in the context in which the call began, because `around_call` may reset variables in that context.
    """

    is_done = False
    _error: BaseException | None = None

    def __init__(
        self, coroutine: Coroutine[Any, Any, T], context: contextvars.Context, owner: object, on_leave: OnLeave
    ) -> None:
        self._coroutine, self._context, self._owner, self._on_leave = coroutine, context, owner, on_leave
        self.inbox = _callbacks.Inbox()
        context.run(_callbacks.callers_inbox.set, self.inbox)

    def __await__(self) -> Generator[Any, None, T]:
        return cast(Generator[Any, None, T], self)

    def __next__(self) -> Any:
        return self._context.run(self._coroutine.send, None)

    def throw(self, *error: Any) -> Any:
        return self._context.run(self._coroutine.throw, *error)

    def start(self) -> None:
        self._task = _background.start(self._owner, self._run()) if self._owner else asyncio.create_task(self._run())

    def start_and_leave(self) -> None:
        self.start()
        self.leave()

    def leave(self) -> None:
        """Notes that the caller has gone. That waits a turn, because the task may not have begun."""
        if react := self._on_leave if self._owner else self._task.cancel:
            self._task.get_loop().call_soon(react)

    async def _run(self) -> None:
        try:
            self._result = await self
        except (Exception, asyncio.CancelledError) as error:
            self._error = error
        self.is_done = True
        self.inbox.ring()

    def result(self) -> T:
        if self._error:
            try:
                raise self._error
            finally:
                del self._error  # its traceback refers to this call
        return self._result


def _run_inline(coroutine: Coroutine[Any, Any, Any], context: contextvars.Context) -> BaseException | None:
    """Runs a call until it needs the loop, and returns its interrupt. If the call ends, it raises StopIteration."""
    interrupt: BaseException | None = context.run(coroutine.send, None)
    return interrupt


def _is_within_inline_call() -> bool:
    """Reports whether a signal handler has interrupted a call, which cannot go on until the handler returns."""
    return any(frame.f_code is _run_inline.__code__ for frame, _ in traceback.walk_stack(sys._getframe()))


def _wait(is_done: Callable[[], bool], inbox: _callbacks.Inbox, id: str | None, changes: bool) -> None:
    """Waits for as long as the loop runs. It counts seconds, so that a process that was stopped does not give up."""
    silent, alive = 0, None
    while not is_done():
        if inbox.serve(timeout=1):
            continue
        if alive is None or (alive.is_set() and not _is_within_inline_call()):
            silent, alive, thread = 0, threading.Event(), _thread(own_thread())
            thread.hand(alive.set)
            thread.wake()  # Ctrl-C may have interrupted another thread that was to wake the loop
        elif (silent := silent + 1) >= STALL_SECONDS:
            detail = f"The library's thread has been blocked for {STALL_SECONDS} s. Does this thread hold a lock?"
            if alive.is_set():
                detail = "This call may be waiting for the call that its signal handler has interrupted. "
                detail += "Let the handler raise an exception or set a flag, and make the call outside the handler."
            error = UnavailableError({"code": "unavailable", "detail": detail}, id)
            raise unknown_outcome(error) if changes else error


def run(
    coroutine: Coroutine[Any, Any, T],
    id: str | None = None,
    changes: bool = False,
    owner: object = None,
    inline: bool = True,
    on_leave: OnLeave = None,
) -> T:
    """Returns the result of a call. If the caller is interrupted, the call is cancelled, unless it has an `owner`.

    A call with an owner becomes a background task of that owner. `id` and `changes` say which error fits if the
    background thread is blocked. With `inline`, the coroutine must await `enter_loop` before it uses asyncio.
    """
    _refuse_at_shutdown(coroutine)
    is_finalizer = in_finalizer()
    if _caller.sent and not is_finalizer:
        earlier, _caller.sent = _caller.sent, None
        wait([earlier], HEAD_START)
    thread = _thread_for(coroutine, own_thread() if is_finalizer else None)
    context, interrupt = contextvars.copy_context(), None
    if inline and not is_finalizer and is_inline():
        try:
            interrupt = _run_inline(coroutine, context)
        except StopIteration as end:
            return cast(T, end.value)
    call = _Call(coroutine, context, owner, on_leave)
    thread.hand(call.start_and_leave if interrupt else call.start)
    try:
        if interrupt:
            raise interrupt
        _wait(lambda: call.is_done, call.inbox, id, changes)
        return call.result()
    finally:
        if not call.is_done and not interrupt:
            thread.hand(call.leave)
        call.inbox.close()


def send(coroutine: Coroutine[Any, Any, T], what: str, owner: object = None) -> "Future[T]":
    """Starts a change without waiting for it. If it fails, that is logged."""

    async def keep_running() -> T:
        task = _background.start(owner, coroutine)
        task.add_done_callback(lambda _: _background.log_failure(what, task.exception()))
        return await task

    future = _caller.sent = submit(keep_running())
    return future


def change(coroutine: Coroutine[Any, Any, R], answer: type[R], id: str, owner: object = None) -> R:
    """Makes a change. In a finalizer it returns at once, and the answer waits when a field is first read."""
    if in_finalizer():
        return answer(_LateFields(send(coroutine, f"The change {id}", owner), id))
    return run(coroutine, id, changes=True, owner=owner)


def run_or_send(
    coroutine: Coroutine[Any, Any, T], owner: object, id: str | None = None, on_leave: OnLeave = None
) -> T | None:
    """Makes a charge, even if the caller is interrupted. In a finalizer it returns None at once."""
    if in_finalizer():
        send(coroutine, "A charge", owner)
        return None
    return run(coroutine, id, changes=True, owner=owner, on_leave=on_leave)


class _LateFields(Mapping[str, Any]):
    def __init__(self, answer: "Future[R]", id: str) -> None:
        self._answer, self._id = answer, id

    def _fields(self) -> dict[str, Any]:
        if own_thread() and not self._answer.done():
            raise RuntimeError(f"The change {self._id} is being sent. This finalizer cannot wait for its answer.")
        inbox = _callbacks.Inbox()
        self._answer.add_done_callback(lambda _: inbox.ring())
        _wait(self._answer.done, inbox, self._id, changes=True)
        return self._answer.result().to_dict()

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
            run(_background.finish(), inline=False)
            run(_background.finish(), inline=False)  # the charges that failed just now
            run(_callbacks.finish(), inline=False)
    if "gevent" in sys.modules:  # its thread-local values raise while Python shuts down
        gc.callbacks[:] = [callback for callback in gc.callbacks if callback not in _watchers]


def _finish_with_worker(_: object = None) -> None:
    """A worker of multiprocessing that was forked runs no atexit handlers, only the finalizers that it has added."""
    multiprocessing.util.Finalize(None, _finish, exitpriority=0)


_finish_with_worker()  # this process may be such a worker
multiprocessing.util.register_after_fork(_finish, _finish_with_worker)
