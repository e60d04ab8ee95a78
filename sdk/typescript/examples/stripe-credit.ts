// Takes credit back when its money goes back.
import {
  AlreadyReversedError, type Ballast, type Effect, type Entry, ExceedsPaymentError, type GrantRecord, type GroupOperation,
  NotAPaymentError, RefusedError, type TopUpRecord,
} from "ballastdb";

/** A grant, or a top-up that has bought no grant. */
export type Payment = GrantRecord | TopUpRecord;

/** Returns the operation that takes back what some money has bought, if that is a whole unit of credit. */
export type Way = (ballast: Ballast, payment: Payment, money: bigint, reference: string) => Promise<GroupOperation | undefined>;

/** With these refusals, spending or another delivery came between our read and our write. */
const overtaken = ["already_reversed", "conflict", "exceeds_entry", "exceeds_grant", "exceeds_payment", "grant_ended", "insufficient_funds"];

/** Money and credit are exact numbers with this many decimal places, which no ledger exceeds. */
export const places = 18;

export function exact(decimal = "0"): bigint {
  const [whole = "", fraction = ""] = decimal.split(".");
  return BigInt(whole + fraction.padEnd(places, "0"));
}

export function decimal(number: bigint): string {
  const digits = String(number).padStart(places + 1, "0");
  return `${digits.slice(0, -places)}.${digits.slice(-places)}`.replace(/\.?0*$/, "");
}

export const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);

const currencyOf = ({ currency }: Payment) => (currency ? { currency } : {});

/** Spent credit becomes debt, and the customer's top-ups are paused. */
export const asDispute: Way = (_ballast, payment, money, reference) =>
  Promise.resolve({ chargeback: { payment: payment.id, amount: decimal(money), ...currencyOf(payment), reference } });

/** A grant's spent credit is forgiven. Plain balance cannot be forgiven, so what is spent of it becomes debt. */
export const asRefund: Way = async (ballast, payment, money, reference) => {
  if ("left" in payment) return revocation(await ballast.getGrant(payment.id), money, reference); // a won dispute may just have changed it
  const reversal = { reverse: { sequence: payment.last_sequence, amount: decimal(money), in_parts: true, reference } };
  try {
    await ballast.preview([reversal]);
    return reversal;
  } catch (error) {
    if (!(error instanceof RefusedError)) throw error;
    return asDispute(ballast, payment, money, reference);
  }
};

function revocation(grant: GrantRecord, money: bigint, reference: string): GroupOperation | undefined {
  const [credit, unit] = [exact(grant.left) + exact(grant.held) + exact(grant.waiting), 10n ** BigInt(places - grant.scale)];
  const [price, value] = grant.price ? [exact(grant.price), exact(grant.deferred)] : [exact(grant.amount), credit];
  if (value <= money) return { revoke_grant: { grant: grant.id, refund: decimal(money), ...currencyOf(grant), reference } }; // this ends it
  const kept = (((value - money) * BigInt(grant.amount_units) + price - 1n) / price) * unit; // rounded up
  if (kept <= exact(grant.held)) throw new Error(`Holds have the credit of ${grant.id}. Try again when they have ended.`);
  return kept < credit ? { revoke_grant: { grant: grant.id, amount: decimal(credit - kept), reference } } : undefined;
}

/**
 * Takes from a payment until a total is booked under a reference. A repeat takes nothing.
 * Returns the money for which nothing is left of the payment.
 */
export async function takeBack(ballast: Ballast, payment: Payment, total: bigint, reference: string, way: Way): Promise<bigint> {
  const booked = await returned(ballast, reference);
  if (booked >= total) return 0n;
  const part = min(total - booked, await returnable(ballast, payment));
  const operation = part > 0n && (await way(ballast, payment, part, reference));
  if (operation) await submit(ballast, operation, `${reference}-${decimal(booked)}`);
  // Another delivery may have booked the rest.
  return booked + part < total && (await returned(ballast, reference)) < total ? total - booked - part : 0n;
}

/** Reverses the chargebacks of a dispute that you have won. */
export async function giveBack(ballast: Ballast, dispute: string): Promise<void> {
  const reference = `${dispute}-won`;
  for (const { sequence } of await entriesOf(ballast, dispute, "chargeback")) {
    await ballast.reverse(sequence, { id: `${reference}-${sequence}`, reference, retry_refused: true }).catch((error: unknown) => {
      if (!(error instanceof AlreadyReversedError)) throw error;
    });
  }
}

/** Deliveries that have read the same bookings name the same step, so only one takes effect. */
async function submit(ballast: Ballast, operation: GroupOperation, step: string): Promise<void> {
  await ballast.submitGroup([operation], { id: await unrefusedId(ballast, step) }).catch((error: unknown) => {
    const isOvertaken = error instanceof RefusedError && overtaken.includes(error.code);
    throw isOvertaken ? new Error(`The account has changed during ${step}. Try again.`, { cause: error }) : error;
  });
}

/** Skips refused ids, because spending can change a retry's operation. */
async function unrefusedId(ballast: Ballast, prefix: string): Promise<string> {
  for (let tries = 0; ; tries++) {
    const { result } = await ballast.getOperation(`${prefix}-${tries}`);
    if (!result || result.sequence) return `${prefix}-${tries}`;
  }
}

/** Returns the money that is booked as returned under a reference. */
export async function returned(ballast: Ballast, reference: string): Promise<bigint> {
  const entries = await entriesOf(ballast, reference, "grant_revoked", "chargeback", "reversal");
  let sum = 0n;
  for (const entry of new Map(entries.map((entry) => [entry.operation_id, entry])).values()) sum += await moneyOf(ballast, entry);
  return sum;
}

/** Returns the money that went back with an entry. Without a price, that is its credit. */
async function moneyOf(ballast: Ballast, entry: Entry): Promise<bigint> {
  if (entry.kind === "reversal") return exact(entry.amount);
  const refund = refundOf((await ballast.getOperation(entry.operation_id)).result?.effect);
  return !refund && entry.grant && !(await ballast.getGrant(entry.grant.id)).price ? exact(entry.amount) : refund;
}

/** Returns the part of a payment that has not gone back yet. */
export async function returnable(ballast: Ballast, payment: Payment): Promise<bigint> {
  try {
    const { operations } = await ballast.preview([{ chargeback: { payment: payment.id } }]);
    return refundOf(operations[0]?.effect);
  } catch (error) {
    if (error instanceof ExceedsPaymentError || error instanceof NotAPaymentError) return 0n;
    throw error;
  }
}

export async function entriesOf(ballast: Ballast, reference: string, ...kinds: Entry["kind"][]): Promise<Entry[]> {
  const { entries, incomplete } = await ballast.find(reference);
  if (incomplete) throw new Error("A member lacks a part of the history. Try again.");
  return entries.filter((entry) => kinds.includes(entry.kind));
}

function refundOf(effect: Effect | undefined): bigint {
  return (effect?.changes ?? []).reduce((sum, change) => sum + exact(change.refund), 0n);
}
