"""Makes the calls of the scenarios in tests/sdk, whose driver_test.go has the contract."""

import asyncio
import json
import os
import sys
from contextlib import nullcontext, suppress
from decimal import Decimal
from typing import Any

import ballast

traced: list[ballast.CallInfo] = []
uncharged: list[ballast.Charge] = []
jobs: dict[str, Any] = {}


def trace(call: ballast.CallInfo) -> nullcontext[None]:
    traced.append(call)
    return nullcontext()


client = ballast.AsyncBallast(
    timeout=float(sys.argv[1]),
    bill_later=os.environ.get("DRIVER_BILL_LATER"),
    max_pending=int(os.environ.get("DRIVER_MAX_PENDING", 10_000)),
    on_uncharged=uncharged.append,
    around_call=trace,
)
OUTCOMES = {ballast.RefusedError: "refused", ballast.NotDoneError: "not_done", ballast.UnknownOutcomeError: "unknown"}


class WorkError(Exception):
    pass


def text(amount: Decimal | int) -> str:
    return f"{amount:.3f}".removesuffix("0")


def told(charge: ballast.Charge) -> dict[str, Any]:
    error = type(charge.error).__name__ if charge.error else None
    return {"pending": charge.pending, "uncharged": text(charge.uncharged), "error": error}


async def make(call: str, account: str, job: str = "", **given: Any) -> dict[str, Any]:
    match call:
        case "meter":
            jobs[job] = await client.meter(account, given.pop("amount"), **given)
        case "add":
            await jobs[job].add(given.pop("amount"), **given)
        case "close":
            await jobs[job].close()
            return {"total": text(jobs[job].total)}
        case "begin":
            jobs[job] = await client.hold(account, **given).__aenter__()
        case "capture":
            return {"available": (await jobs[job].capture(given.pop("amount", ...), **given)).available}
        case "leave":
            await jobs.pop(job).__aexit__()
        case "finish":
            try:
                charge = await jobs[job].charge(given["amount"], rounding=given.get("rounding"))
            except Exception as error:
                if given.get("escapes"):
                    await jobs.pop(job).__aexit__(type(error), error)
                raise
            await jobs.pop(job).__aexit__()
            return told(charge)
        case "charge":
            return told(await client.charge(account, given.pop("amount"), **given))
        case "retry":
            await client.create_charge(account, retry_refused=True, **given)
        case "loss":
            loss = [charge for charge in uncharged if charge.account == account][-1]
            return {"request": loss.request, "message": f"{loss.hold} {loss.code} {loss.event_time:.10}"}
        case "refund":
            return told(await client.queue_refund(given["id"]))
        case "repeat":
            return told(await client.repeat_charge(given["request"]))
        case "stats":
            return {
                "queued": client.charge_stats().pending,
                "uncharged": text(sum(c.uncharged for c in uncharged if c.account == account and not c.pending)),
                "traced": sum(seen.account == account for seen in traced),
            }
        case "debit" | "credit":
            applied = await getattr(client, call)(account, **given)
            return {"id": applied.operation, "available": applied.available}
        case "hold":
            options = {name: given[name] for name in ("id", "timeout") if name in given}
            with suppress(WorkError):
                async with client.hold(account, given["amount"], **options) as hold:
                    await asyncio.sleep(given.get("work_ms", 0) / 1000)
                    if "capture" not in given:
                        raise WorkError
                    return {"id": (await hold.capture(given["capture"], reference=given["reference"])).operation}
        case "balance":
            return {"available": (await client.get_account(account)).available}
        case "statement":
            return {"sequences": [entry.sequence async for entry in client.get_statement(account, **given)]}
        case "watch":
            sequences = []
            async for entry in (entry async for part in client.watch(accounts=[account]) for entry in part.entries):
                sequences.append(entry.sequence)
                if entry.reference == given["until"]:
                    return {"sequences": sequences}
        case _:
            raise ValueError(call)
    return {}


async def answer(n: int, **given: Any) -> None:
    try:
        result = {"outcome": "done"} | await make(**given)
    except Exception as error:
        outcome = next((name for kind, name in OUTCOMES.items() if isinstance(error, kind)), "crash")
        result = {"outcome": outcome, "error": type(error).__name__, "message": str(error)}
        result |= {name: getattr(error, name, None) for name in ("id", "asked", "available", "request")}
        result["pending"] = isinstance(error, ballast.PendingChargeError)
    print(json.dumps({"n": n} | result, default=str), flush=True)


async def main() -> None:
    if "DRIVER_ENDS_UNCLOSED" in os.environ:
        return
    calls = []
    async with client:
        while line := await asyncio.to_thread(sys.stdin.readline):
            calls.append(asyncio.create_task(answer(**json.loads(line))))
        await asyncio.gather(*calls)


asyncio.run(main())
