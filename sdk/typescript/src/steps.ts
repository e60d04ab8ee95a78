// Books a bill by captures and debits, where the operation `charge` cannot.
//
// That is so before cluster version 10, for a hold with `no_grants`, and for a `hold.capture` of an
// outage. Each step and its id follow from the bill and from answers that the cluster has recorded.
// So any number of workers can book the same bill at once, and the money moves once.
import { readAmount, readRoom } from "./amount.js";
import { type Bill, type Booked, derivedId, isCapture } from "./charge.js";
import { sendWhenDue } from "./early.js";
import { BallastError, PermissionDeniedError, RefusedError, UnknownOutcomeError } from "./errors.js";
import { HoldInPartsError, HoldMismatchError } from "./generated/refusals.js";
import type { DebitOptions, Routes } from "./generated/routes.js";
import type { Entry } from "./generated/types.js";

const partSuffixes = ["/part1", "/part2", "/part3"];

/** Reports whether a charge failed because the member or the cluster version is too old. */
export function lacksCharges(error: unknown): boolean {
  if (error instanceof UnknownOutcomeError) error = error.cause;
  if (!(error instanceof BallastError)) return false;
  // In a batch, an older member names the path. A newer member names the kind of operation.
  const field = error.field?.split(".").at(-1);
  return error.code === "no_such_path" || (error.code === "invalid" && (field === "path" || field === "charge"));
}

/** Books as much as the debt limit covers. If that is nothing, it throws the refusal. */
export async function bookInSteps(routes: Routes, bill: Bill): Promise<Booked> {
  const cost = readAmount(bill.amount);
  if (cost === 0n) {
    if (bill.hold !== "none" && (await hasHold(routes, bill))) await routes.voidHold(bill.id, bill.details).catch(ignoreReleased);
    return { amount: cost };
  }
  try {
    return await takeSteps(routes, bill);
  } catch (error) {
    if (!(error instanceof RefusedError)) throw error;
    const amount = await bookedBefore(routes, bill, error);
    if (amount === 0n) throw error;
    return amount < cost ? { amount, error } : { amount };
  }
}

function ignoreReleased(error: unknown): void {
  if (!(error instanceof RefusedError && ["hold_expired", "hold_voided", "unknown_hold"].includes(error.code))) throw error;
}

async function takeSteps(routes: Routes, bill: Bill): Promise<Booked> {
  type Part = { id?: string; amount?: string };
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
      const applied = await sendWhenDue(routes, (attempt) => send({ ...part, ...attempt }));
      return { amount: readAmount(applied.amount), error: shortage, applied };
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
      if (error.code === "conflict" && send === debit && !part && bill.hold === "maybe") {
        send = (await hasHold(routes, bill)) ? capture : late;
      } else if (error.code === "hold_expired" || (error.code === "hold_voided" && bill.hold === "maybe")) {
        send = late;
        part = shortage = undefined;
      } else if (error.code === "insufficient_funds" && parts.length > 0) {
        // Other spending can take all but the held money, so the last part asks only for the held amount.
        const held = send === capture ? await heldFor(routes, bill) : undefined;
        const amount = held && (parts.length === 1 || readRoom(held) > readRoom(error.available)) ? held : error.available;
        if (readRoom(amount) <= 0n) throw error;
        part = { id: derivedId(bill.id, parts.shift()!), amount };
        shortage ??= error;
      } else {
        throw error;
      }
    }
  }
}

/** Returns how much of the cost the bill's hold has set aside, unless the hold's entry has expired. */
async function heldFor(routes: Routes, { id, amount }: Bill): Promise<string | undefined> {
  const held = (await routes.getOperation(id)).entry?.hold?.remaining;
  return readRoom(held) > readAmount(amount) ? amount : held;
}

/** Returns what another run has booked, if that run had other options or the cluster has forgotten its refusals. */
async function bookedBefore(routes: Routes, bill: Bill, refusal: RefusedError): Promise<bigint> {
  if (isCapture(bill) || !["conflict", "superseded", "unknown_hold", "hold_captured"].includes(refusal.code)) return 0n;
  for (const suffix of ["/late", ...partSuffixes, "/charge"]) {
    const known = await routes.getOperation(derivedId(bill.id, suffix)).catch((error: unknown) => {
      if (!(error instanceof PermissionDeniedError)) throw error; // a denied id is of another ledger
    });
    const entry = known?.entry;
    const isLate = entry?.overrun && (entry.reference || bill.id) === (bill.details.reference || bill.id);
    if (entry && (isLate || entry.hold?.id === bill.id) && spenderOf(entry) === bill.account) {
      const [booked, cost] = [readRoom(entry.amount) + readRoom(entry.excess), readAmount(bill.amount)];
      const capturedCost = bill.hold !== "none" && entry.hold && booked === cost && readRoom(entry.uncharged) === 0n;
      const fits = suffix === "/charge" ? capturedCost : booked < cost || (booked === cost && suffix === "/late");
      if (fits) return booked; // otherwise it is another charge
    }
  }
  return 0n;
}

/** Reports whether the bill's hold was made. It throws for a hold that a charge must leave alone. */
async function hasHold(routes: Routes, { id, account }: Bill): Promise<boolean> {
  const { result, entry } = await routes.getOperation(id);
  if (entry?.hold && spenderOf(entry) !== account) {
    const detail = `The hold ${id} belongs to another account. Charge the account that made the hold.`;
    throw new HoldMismatchError({ code: "hold_mismatch", detail, operation: id });
  }
  if (entry?.hold?.in_parts) {
    throw new HoldInPartsError({ code: "hold_in_parts", detail: `The hold ${id} is captured in parts. Use captureHold.`, operation: id });
  }
  return result?.code === "applied";
}

/** The entry of a new hold has its account on the credit side. */
function spenderOf(entry: Entry): string | undefined {
  return entry.spenders?.[0] ?? (entry.debit_account || entry.credit_account);
}
