"""The clients. Their methods for routes are generated into _methods.py."""

from __future__ import annotations

import functools
import inspect
import os
from collections.abc import Callable, Sequence
from decimal import Decimal
from typing import TYPE_CHECKING

from . import _background
from ._caller import Client, Connections
from ._charge import Bill, Charge, ChargeOptions, checked_rounding, raise_if_unsaved, read_bill
from ._hold import AsyncHold, Hold
from ._loop import in_finalizer, run, run_or_send
from ._meter import AsyncMeter, Meter, MeterOptions
from ._methods import AsyncMethods, Methods
from ._open_hold import OpenHold
from ._outage import BillLater
from ._platform import check_lasts
from ._queue import ChargeStats, Queue, QueueSettings
from ._refund import QueueRefundOptions
from ._session import AroundCall, checked_id
from ._unicode import checked_name
from ._wire import Amount, as_sent, read_amount, read_cost, to_text
from .params import CreateHoldOptions

if TYPE_CHECKING:
    from typing_extensions import Unpack


class _Charging(Client):
    """A client with its queue of charges."""

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        *,
        token: str | None = None,
        token_file: str | os.PathLike[str] | None = None,
        ca: str | os.PathLike[str] | None = None,
        allow_plaintext: bool | None = None,
        timeout: float = 30,
        around_call: AroundCall | None = None,
        charges_dir: str | os.PathLike[str] | None = None,
        max_pending: int = 10_000,
        on_uncharged: Callable[[Charge], object] | None = None,
        bill_later: BillLater | None = None,
    ) -> None:
        """Makes a client. It connects at its first call.

        url: the members' HTTP addresses, as a list or with commas. Default: BALLAST_URL, or those of `ballast dev`.
        token: for a cluster with TLS. Default: BALLAST_TOKEN.
        token_file: a file with the token, which may be replaced at any time. Default: BALLAST_TOKEN_FILE.
        ca: the file with the CA certificate that signed the members' certificates. Default: BALLAST_CA.
        allow_plaintext: send the token to another host without TLS, as a service mesh needs it.
            Default: whether BALLAST_ALLOW_PLAINTEXT is 1.
        timeout: for how many seconds a call retries.
        around_call: returns a context manager, such as a span, in which a call runs with all its retries.
        charges_dir: where pending charges outlive the process. Workers can share it.
            Default: BALLAST_CHARGES_DIR. Without it, a charge that has no answer raises a PendingChargeError.
        max_pending: with so many pending charges, new work is refused.
        on_uncharged: is called for delivered work that will not be booked, or whose charge has no answer and is on no
            disk. With AsyncBallast it must not block.
        bill_later: how much each account gets during an outage, or a function of the account. It needs a directory.
            Default: nothing.
        """
        super().__init__(
            url,
            token=token,
            token_file=token_file,
            ca=ca,
            allow_plaintext=allow_plaintext,
            timeout=timeout,
            around_call=around_call,
        )
        if max_pending < 1:
            raise ValueError(f"max_pending must be at least 1, but is {max_pending}.")
        if inspect.iscoroutinefunction(on_uncharged) or inspect.iscoroutinefunction(bill_later):
            raise TypeError("on_uncharged and bill_later are not awaited. Pass an ordinary function.")
        directory = os.environ.get("BALLAST_CHARGES_DIR") if charges_dir is None else charges_dir
        if directory:
            check_lasts(directory)
        elif bill_later is not None:
            raise ValueError("bill_later needs a directory for charges. Pass charges_dir, or set BALLAST_CHARGES_DIR.")
        urls, cluster = self._settings.urls, self._settings.cluster
        self._queue_settings = QueueSettings(urls, cluster, directory, max_pending, on_uncharged, bill_later)
        self._queues: dict[int, Queue] = {}
        if directory:
            self._queue()  # it checks the settings, and sends what earlier workers have left

    def charge_stats(self) -> ChargeStats:
        """Returns how many charges are pending or were given up. It makes no call."""
        return self._queue().stats()

    def _queue(self) -> Queue:
        """Returns the queue of this process. A forked child leaves its parent's charges alone."""
        process = os.getpid()
        call = self._connections.answer
        return self._queues.get(process) or self._queues.setdefault(process, Queue(call, self._queue_settings))

    async def _charge(self, bill: Bill, is_awaited: bool = False) -> Charge:
        """With `is_awaited`, it raises for a wrong cost. A program that repeats a request cannot correct the cost."""
        if bill.hold != "refund" and not Decimal(bill.amount):
            return bill.outcome() if bill.hold == "none" else await self._queue().release(bill)
        self._queue().admit()
        return raise_if_unsaved(await self._queue().charge(bill, is_awaited=is_awaited))

    async def _close(self) -> None:
        await _background.finish(self._connections.answer)
        if queue := self._queues.get(os.getpid()):
            await queue.close()
        await super()._close()


def _bill(account: str, cost: Amount, options: ChargeOptions) -> Bill:
    if unknown := options.keys() - ChargeOptions.__annotations__.keys():
        known = "hold, id, reference, code, event_time, rounding"
        raise TypeError(f"A charge has no option {min(unknown)}. It has: {known}.")
    details = as_sent({name: value for name, value in options.items() if name not in ("id", "hold", "rounding")})
    amount, rounding = to_text(read_cost(cost)), checked_rounding(options.get("rounding"))
    account = checked_name("account", to_text(account))
    if options.get("hold") is None:
        return Bill(checked_id(options.get("id")), account, amount, "none", details, rounding=rounding)
    return Bill(checked_id(options["hold"]), account, amount, "maybe", details, rounding=rounding)


def _repeat(request: str) -> Bill:
    if not request:
        raise ValueError(
            "Only a pending loss has a request to repeat. If the charge was refused and the job is still unpaid, "
            "remove the cause, and call create_charge with the loss's hold or id and retry_refused=True. "
            "See docs/reference/charges.md#refused-charges."
        )
    try:
        return read_bill(request)
    except (ValueError, TypeError) as error:
        raise ValueError(f"Expected the `request` of a pending charge: {error}") from error


def _refund(charge: str, options: QueueRefundOptions) -> Bill:
    if unknown := options.keys() - QueueRefundOptions.__annotations__.keys():
        raise TypeError(f"A queued refund has no option {min(unknown)}. It has: amount, id, reference, code.")
    amount = read_amount(options["amount"]) if "amount" in options else Decimal(0)
    if "amount" in options and not amount:
        raise ValueError("The amount of a refund must be above 0. To refund all that is left, leave it out.")
    details = as_sent({name: value for name, value in options.items() if name not in ("id", "amount")})
    details["charge"] = checked_name("charge", to_text(charge))
    return Bill(checked_id(options.get("id")), "", to_text(amount), "refund", details)


class Ballast(_Charging, Methods):
    """A client whose calls block. Make one and share it: it is safe in threads and after a fork."""

    def hold(self, account: str, amount: Amount, **options: Unpack[CreateHoldOptions]) -> Hold:
        """Holds the amount while a `with` block runs. Unless the block charges it, it is released at the end.

        The hold is extended as long as the block runs. If this process dies, it expires after `timeout` (1m).
        """
        return Hold(OpenHold(self._queue(), {"account": account, "amount": amount, **options}))

    def meter(self, account: str, step: Amount, **options: Unpack[MeterOptions]) -> Meter:
        """Starts to charge for a stream or a job. It holds `step` at once, and again whenever that is used up.

        If less is available, it holds that. If nothing is, it raises a RefusedError.
        """
        return Meter(AsyncMeter(self._queue(), account, step, options))

    def charge(self, account: str, cost: Amount, **options: Unpack[ChargeOptions]) -> Charge:
        """Charges for delivered work, and ends its `hold` if you name one. See AsyncHold.charge.

        If `max_pending` charges are pending, it raises an UnavailableError, and the charge is not kept.
        """
        return self._run_charge(_bill(account, cost, options), is_awaited=not in_finalizer())

    def repeat_charge(self, request: str) -> Charge:
        """Books a pending charge once, in this client's cluster. It takes a `request`, or a file's content."""
        return self._run_charge(_repeat(request))

    def queue_refund(self, charge: str, **options: Unpack[QueueRefundOptions]) -> Charge:
        """Refunds a charge, and keeps the refund through an outage, as `charge` keeps a charge.

        If the charge has not arrived, the refund stays pending. It is given up once the charge can no longer arrive:
        its hold was voided, it was refused, or 7 days have passed. Without a directory, a refund that must wait raises
        a PendingChargeError.
        """
        return self._run_charge(_refund(charge, options))

    def _run_charge(self, bill: Bill, is_awaited: bool = False) -> Charge:
        queue = self._queue()
        charge = run_or_send(self._charge(bill, is_awaited), queue.call, bill.id, lambda: queue.stop_awaiting(bill.id))
        return charge or bill.outcome(pending=True)

    def close(self) -> None:
        """Charges open meters, waits for the ends of holds, retries pending charges, and closes the connections.

        Other calls that still run fail, and a later call connects again.
        """
        run(self._close(), inline=False)

    def __enter__(self) -> Ballast:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncBallast(_Charging, AsyncMethods):
    """A client for asyncio. Make one and share it, so that concurrent changes share requests."""

    def hold(self, account: str, amount: Amount, **options: Unpack[CreateHoldOptions]) -> AsyncHold:
        """Holds the amount while an `async with` block runs. See Ballast.hold."""
        return AsyncHold(OpenHold(self._queue(), {"account": account, "amount": amount, **options}))

    async def meter(self, account: str, step: Amount, **options: Unpack[MeterOptions]) -> AsyncMeter:
        """Starts to charge for a stream or a job. See Ballast.meter."""
        return await AsyncMeter(self._queue(), account, step, options)._hold()

    async def charge(self, account: str, cost: Amount, **options: Unpack[ChargeOptions]) -> Charge:
        """Charges for delivered work, and ends its `hold` if you name one. See Ballast.charge."""
        return await self._charge(_bill(account, cost, options), is_awaited=True)

    async def repeat_charge(self, request: str) -> Charge:
        """Sends the `request` of a pending charge. See Ballast.repeat_charge."""
        return await self._charge(_repeat(request))

    async def queue_refund(self, charge: str, **options: Unpack[QueueRefundOptions]) -> Charge:
        """Refunds a charge, and keeps the refund through an outage. See Ballast.queue_refund."""
        return await self._charge(_refund(charge, options))

    async def close(self) -> None:
        """Charges open meters, waits for the ends of holds, retries pending charges, and closes the connections.

        Other calls that still run fail, and a later call connects again.
        """
        await self._close()

    async def __aenter__(self) -> AsyncBallast:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class _Default(Ballast):
    """The client behind the module's functions. It follows the environment, which tests change after the import."""

    def __init__(self) -> None:
        pass

    def _connected(self) -> Connections:
        return self._client()._connected()

    def _queue(self) -> Queue:
        return self._client()._queue()

    def _client(self) -> Ballast:
        names = ("BALLAST_URL", "BALLAST_TOKEN", "BALLAST_TOKEN_FILE", "BALLAST_CA", "BALLAST_CHARGES_DIR")
        return _client_for(*map(os.environ.get, (*names, "BALLAST_ALLOW_PLAINTEXT")))


@functools.lru_cache(maxsize=1)
def _client_for(*_environment: str | None) -> Ballast:
    """Returns the same client until the environment changes."""
    return Ballast()


default = _Default()
