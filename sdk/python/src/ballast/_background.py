"""Tasks that move money after their caller has gone: they cannot be cancelled, and a client waits for them."""

import asyncio
import logging
from collections.abc import AsyncGenerator, Callable, Coroutine
from contextlib import suppress
from typing import Any, TypeVar

import anyio

from ._inline import resolve

T = TypeVar("T")

log = logging.getLogger("ballast")


class _Task(asyncio.Task[T]):
    """Outlives even the end of asyncio.run, which cancels all tasks and then waits for them."""

    owner: object
    on_cancel: Callable[[], object] | None

    def cancel(self, msg: object = None) -> bool:
        if self.on_cancel:
            self.on_cancel()
        return False


_tasks: set[_Task[Any]] = set()  # the event loop does not keep tasks alive


def start(
    owner: object, work: Coroutine[Any, Any, T], on_cancel: Callable[[], object] | None = None
) -> asyncio.Task[T]:
    """Starts work that ends when its calls end. If it waits for anything else, `on_cancel` must end that wait."""
    task = _Task(work, loop=asyncio.get_running_loop())
    task.owner, task.on_cancel = owner, on_cancel
    _tasks.add(task)
    task.add_done_callback(_tasks.discard)
    return task


async def result_of(task: asyncio.Task[T], what: str, on_cancel: Callable[[], object] | None = None) -> T:
    """Waits for the task. If the caller is cancelled, the task goes on, and its failure is logged."""
    ended = task.get_loop().create_future()
    task.add_done_callback(lambda _: resolve(ended))
    try:
        await ended
    except asyncio.CancelledError:
        task.add_done_callback(lambda _: log_failure(what, task.exception()))
        if on_cancel:
            on_cancel()
        raise
    return task.result()


def end_with_loop(task: asyncio.Task[Any]) -> None:
    """Cancels and awaits even a task that began after asyncio.run had cancelled all others, such as a last void.

    asyncio.run closes the open generators last, so a generator stays open while the task runs.
    """

    async def guard() -> AsyncGenerator[None, None]:
        try:
            yield
        except GeneratorExit:
            task.remove_done_callback(advance)
            task.cancel()
            await asyncio.wait([task])

    def advance(_: object = None) -> None:
        with suppress(StopIteration, StopAsyncIteration):
            generator.asend(None).send(None)

    generator = guard()
    advance()
    task.add_done_callback(advance)


def log_failure(what: str, error: BaseException | None) -> None:
    if error:
        log.warning("%s failed after its caller had gone on: %s", what, error)


async def outlast(*tasks: asyncio.Task[Any]) -> None:
    """Waits for the tasks at the end of a block, so that a server that waits for its requests waits for them too."""
    with anyio.CancelScope(shield=True):  # Starlette cancels every await of a response whose reader has left
        await asyncio.wait(tasks)


async def finish(owner: object = None) -> None:
    """Cancels the tasks of one owner in this event loop, or those of all, and waits for them."""
    loop = asyncio.get_running_loop()
    # A task may start another one, such as the void of an unanswered hold.
    while tasks := [t for t in _tasks.copy() if t.get_loop() is loop and owner in (None, t.owner) and not t.done()]:
        for task in tasks:
            task.cancel()
        await outlast(*tasks)
