// A charge for delivered work, and the operations that book it.
//
// Each operation and its id follow from the bill and from answers that the cluster has recorded. So
// any number of workers can book the same bill at once, and the money moves once.
import { placesOf, readAmount, readRoom, writeAmount } from "./amount.js";
import { hex, utf8 } from "./bytes.js";
import { maxIdBytes } from "./encode.js";
import { type BallastError, PermissionDeniedError, RefusedError } from "./errors.js";
import type { CaptureHoldOptions, DebitOptions, Routes } from "./generated/routes.js";
import type { Applied, AppliedAmount, Effect } from "./generated/types.js";
import { runtime } from "./runtime.js";

export type ChargeOptions = Pick<DebitOptions, "id" | "reference" | "code">;

/** What became of the cost of delivered work. */
export interface Charge {
  readonly id: string;
  readonly account: string;
  readonly amount: string;
  readonly reference?: string;
  /** The cluster has not answered yet. The client keeps the charge, and sends it again. */
  readonly pending: boolean;
  /** The part of the amount that will not be booked, such as "0.00". */
  readonly uncharged: string;
  /** Why it is pending, or why something is uncharged. Without it, all is booked. */
  readonly error?: BallastError;
  /** If this is from `queueRefund`: the id of the charge. `uncharged` is then 0, and `error` tells a failure. */
  readonly refundOf?: string;
  /** The money that goes back to the customer, if credit has returned to a plan that was downgraded or cancelled. */
  readonly effect?: Effect;
}

/** For so long, a bill in a directory is left to the worker that wrote it. */
export const adoptAfterMs = 5000;

const partSuffixes = ["/part1", "/part2", "/part3"];

export const holdStates = ["made", "maybe", "voided", "none", "refund"] as const;

/** All that is needed to book a charge. It is stored as JSON, which the library for Python reads too. */
export interface Bill {
  id: string;
  account: string;
  amount: string;
  /** What is known of the hold with this id. Work that began during an outage "maybe" has one. A "refund" has no account. */
  hold: (typeof holdStates)[number];
  /** The fields of a debit. Those of a refund name its charge, and its amount is 0 for all that is left. */
  details: Pick<DebitOptions, "reference" | "code" | "event_time"> & { charge?: string };
  /** The fields of the capture, with its id and its amount. */
  capture: CaptureHoldOptions;
}

export function outcome({ id, account, amount, details: { reference, charge } }: Bill, how?: Partial<Charge>): Charge {
  const refund = charge === undefined ? {} : { refundOf: charge };
  return { id, account, amount, reference, pending: false, uncharged: writeAmount(0n, placesOf(amount)), ...refund, ...how };
}

/** Returns the part of a Charge that passes on the effect of its operation. */
export function effectOf({ effect }: Applied): Pick<Charge, "effect"> {
  return effect ? { effect } : {};
}

/** Returns what stays uncharged if a bill is lost. */
export function costOf({ hold, amount }: Bill): string {
  return hold === "refund" ? "0" : amount;
}

export function hashOf(id: string): string {
  return hex(runtime.sha256(utf8(id)));
}

export function derivedId(id: string, suffix: string): string {
  return (utf8(id + suffix).length <= maxIdBytes ? id : hashOf(id)) + suffix;
}

/** Books as much as the debt limit covers. If that is only a part, it also returns the refusal of the whole. */
export async function book(routes: Routes, bill: Bill): Promise<[AppliedAmount, RefusedError | undefined]> {
  type Part = { id: string; amount: string };
  const debitWith = (options: DebitOptions) => (part?: Part) =>
    routes.debit(bill.account, part?.amount ?? bill.amount, { ...bill.details, ...options, ...part, overrun: true });
  const debit = debitWith({ id: bill.id });
  const late = debitWith({ id: derivedId(bill.id, "/late"), reference: bill.details.reference ?? bill.id });
  const capture = (part?: Part) => routes.captureHold(bill.id, { ...bill.capture, ...part });

  let send = bill.hold === "made" ? capture : bill.hold === "voided" ? late : debit;
  let part: Part | undefined;
  let shortage: RefusedError | undefined;
  for (const parts = [...partSuffixes]; ; ) {
    try {
      return [await send(part), shortage];
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
      if (error.code === "conflict" && send === debit && !part && bill.hold === "maybe") {
        send = (await wasRefused(routes, bill.id)) ? late : capture;
      } else if (error.code === "hold_expired" || (error.code === "hold_voided" && bill.hold === "maybe")) {
        send = late;
        part = shortage = undefined;
      } else if (error.code === "insufficient_funds" && parts.length > 0 && readRoom(error.available) > 0n) {
        part = { id: derivedId(bill.id, parts.shift()!), amount: error.available! };
        shortage ??= error;
      } else {
        throw error;
      }
    }
  }
}

/** Returns what an earlier run has booked late or in part, after the cluster has forgotten that run's refusals. */
export async function bookedBefore(routes: Routes, bill: Bill, refusal: unknown): Promise<bigint> {
  if (!(refusal instanceof RefusedError && ["conflict", "superseded", "unknown_hold", "hold_captured"].includes(refusal.code))) return 0n;
  if (bill.capture.id && bill.capture.id !== derivedId(bill.id, "/charge")) return 0n; // a capture throws its refusal
  for (const suffix of ["/late", ...partSuffixes]) {
    const known = await routes.getOperation(derivedId(bill.id, suffix)).catch((error: unknown) => {
      if (!(error instanceof PermissionDeniedError)) throw error; // a denied id is of another ledger
    });
    const entry = known?.entry;
    const isLate = entry?.overrun && (entry.reference || bill.id) === (bill.details.reference || bill.id);
    if (entry && (isLate || entry.hold?.id === bill.id) && (entry.spenders?.[0] ?? entry.debit_account) === bill.account) {
      const [booked, cost] = [readRoom(entry.amount) + readRoom(entry.excess), readAmount(bill.amount)];
      if (booked < cost || (booked === cost && suffix === "/late")) return booked; // otherwise it is another charge
    }
  }
  return 0n;
}

async function wasRefused(routes: Routes, id: string): Promise<boolean> {
  return (await routes.getOperation(id)).result?.code !== "applied";
}
