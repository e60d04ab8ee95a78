// A charge for delivered work: what is kept of it, and what its caller is told.
import { placesOf, readAmount, type Rounding, writeAmount } from "./amount.js";
import { utf8 } from "./bytes.js";
import { checkId, encodeBody, fitsId } from "./encode.js";
import { type BallastError, PendingChargeError } from "./errors.js";
import type { CaptureHoldOptions, DebitOptions } from "./generated/routes.js";
import type { Applied, AppliedAmount, Effect } from "./generated/types.js";
import { runtime } from "./runtime.js";

export interface HoldChargeOptions {
  /** How to round a cost that has more decimal places than the ledger. Default: such a cost throws, and nothing is charged. */
  rounding?: Rounding;
}

export interface ChargeOptions extends HoldChargeOptions, Pick<DebitOptions, "id" | "reference" | "code" | "event_time"> {
  /** The id of the work's hold, which any process may have made. It names the charge, in place of `id`. */
  hold?: string;
}

/** What became of the cost of delivered work. */
export interface Charge {
  readonly id: string;
  readonly account: string;
  /** The whole cost after any rounding, including what is uncharged. */
  readonly amount: string;
  readonly reference?: string;
  /** The id of the work's hold. */
  readonly hold?: string;
  readonly code?: DebitOptions["code"];
  readonly event_time?: DebitOptions["event_time"];
  /** If `pending` is set: the whole charge as text, for `repeatCharge`. */
  readonly request?: string;
  /** The cluster has not answered yet. The client keeps the charge, and sends it again. */
  readonly pending: boolean;
  /** The part of the amount that is not booked, such as "0.00". If a loss is `pending`, store `request`, and repeat it. */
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

/** The version of a bill's JSON. Version 1 is read too: it has no rounding, and every hold's bill has a capture. */
const version = 2;

const holdStates = ["made", "maybe", "voided", "none", "refund"] as const;

/** All that is needed to book a charge. It is stored as JSON, which the library for Python reads too. */
export interface Bill {
  id: string;
  account: string;
  amount: string;
  /** What is known of the hold with this id. Work that began during an outage or elsewhere "maybe" has one. A "refund" has no account. */
  hold: (typeof holdStates)[number];
  /** The fields of a charge. Those of a refund name its charge, and its amount is 0 for all that is left. */
  details: Pick<DebitOptions, "reference" | "code" | "event_time"> & { charge?: string };
  /** The fields of a `hold.capture`, with its id. */
  capture: CaptureHoldOptions;
  rounding?: Rounding;
}

/** How much of a bill is booked. */
export interface Booked {
  /** The bill's cost, after the rounding that it asks for. */
  cost: string;
  applied: AppliedAmount;
  /** Why less than the cost is booked. */
  error?: BallastError;
}

/** Reports whether a bill is from `hold.capture`, which has an id and conditions of its own. */
export function isCapture({ id, capture }: Bill): boolean {
  return capture.id !== undefined && capture.id !== derivedId(id, "/charge");
}

export function bookedOutcome(bill: Bill, { cost, applied, error }: Booked): Charge {
  const uncharged = writeAmount(readAmount(cost) - readAmount(applied.amount), placesOf(applied.amount));
  return outcome(bill, { amount: cost, uncharged, error, ...effectOf(applied) });
}

export function outcome(bill: Bill, how?: Partial<Charge>): Charge {
  const { id, account, amount, hold } = bill;
  const { reference, code, event_time, charge } = bill.details;
  return {
    id,
    account,
    amount,
    reference,
    pending: false,
    uncharged: writeAmount(0n, placesOf(amount)),
    ...(hold !== "none" && hold !== "refund" && { hold: id }),
    ...(code !== undefined && { code }),
    ...(event_time !== undefined && { event_time }),
    ...(charge !== undefined && { refundOf: charge }),
    ...(how?.pending && { request: writeBill(bill) }),
    ...how,
  };
}

/** Returns a charge's `request`, or with further fields a file's content. */
export function writeBill(bill: Bill, fields?: object): string {
  return encodeBody({ version, ...bill, ...fields });
}

/** Reads a file's content or a charge's `request`. It throws for other text. */
export function readBill(text: string): Bill {
  const { version: found, ...bill } = JSON.parse(text) as Bill & { version: unknown; origin?: unknown };
  if (found !== 1 && found !== version) throw new Error(`it does not have version 1 or ${version}`);
  delete bill.origin;
  const hasTypes = typeof bill.account === "string" && [bill.details, bill.capture].every((part) => part && typeof part === "object");
  const isEmpty = readAmount(bill.amount) === 0n;
  const isComplete = hasTypes && (bill.hold === "refund" ? typeof bill.details.charge === "string" : !isEmpty);
  if (!isComplete || !holdStates.includes(bill.hold)) throw new Error("a field is wrong");
  checkId(bill.id);
  bill.rounding = checkRounding(bill.rounding ?? undefined); // Python writes null for none
  encodeBody({ ...bill });
  return bill;
}

export function checkRounding(rounding: unknown): Rounding | undefined {
  if (rounding === undefined || rounding === "up" || rounding === "down") return rounding;
  throw new TypeError(`rounding: expected "up" or "down", found ${JSON.stringify(rounding)}.`);
}

/** Throws for a charge that has no answer and is on no disk. */
export function throwIfUnsaved(charge: Charge): Charge {
  if (charge.error instanceof PendingChargeError) throw charge.error;
  return charge;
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
  return runtime.sha256(utf8(id)).toHex();
}

export function derivedId(id: string, suffix: string): string {
  return (fitsId(id + suffix) ? id : hashOf(id)) + suffix;
}
