// Sends a bill as the operation `charge`. The cluster decides how much is booked, and books it once.
import { placesOf, readAmount, round, type Rounding } from "./amount.js";
import { captureOrDebit } from "./capture.js";
import { type Bill, type Booked, derivedId, isCapture } from "./charge.js";
import type { Cluster } from "./cluster.js";
import { sendWhenDue } from "./early.js";
import { InvalidRequestError } from "./errors.js";
import { InsufficientFundsError } from "./generated/refusals.js";
import type { Routes } from "./generated/routes.js";
import type { AppliedAmount } from "./generated/types.js";

/** Books as much as a debt limit covers. It throws refusals and failures. */
export async function book(routes: Routes, cluster: Cluster, bill: Bill): Promise<Booked> {
  if (isCapture(bill)) return { cost: bill.amount, applied: await captureOrDebit(routes, bill) };
  if (!bill.rounding) return charge(routes, bill);
  const booked = await charge(routes, await rounded(routes, cluster, bill, bill.rounding));
  return { ...booked, cost: round(booked.cost, placesOf(booked.applied.amount), "down") };
}

/** Books what the ledger can count of a wrong cost that no caller can correct. */
export async function bookWholeUnits(routes: Routes, cluster: Cluster, bill: Bill, error: InvalidRequestError): Promise<Booked> {
  if (isCapture(bill) || bill.rounding) throw error;
  const whole = await rounded(routes, cluster, bill, "down");
  if (readAmount(whole.amount) === readAmount(bill.amount)) throw error;
  const { applied } = await charge(routes, whole);
  return { cost: bill.amount, applied, error: tooManyPlaces(bill, applied.amount) };
}

async function rounded(routes: Routes, cluster: Cluster, bill: Bill, rounding: Rounding): Promise<Bill> {
  if (!/\.0*[1-9]/.test(bill.amount)) return { ...bill, amount: round(bill.amount, 0, rounding) };
  const scale = cluster.scaleOf(bill.account) ?? (await routes.getAccount(bill.account)).scale;
  cluster.noteScale(bill.account, scale);
  return { ...bill, amount: round(bill.amount, scale, rounding) };
}

async function charge(routes: Routes, bill: Bill): Promise<Booked> {
  const cost = readAmount(bill.amount);
  // With a hold, the cluster derives the same id, which traces and errors should show.
  const names = bill.hold === "none" ? { id: bill.id } : { hold: bill.id, id: derivedId(bill.id, cost > 0n ? "/charge" : "/no-charge") };
  const applied = await sendWhenDue(routes, (attempt) => routes.createCharge(bill.account, bill.amount, { ...bill.details, ...names, ...attempt }));
  return { cost: bill.amount, applied, error: readAmount(applied.amount) < cost ? shortage(bill, applied) : undefined };
}

/** Returns the refusal that the whole cost would have got. */
function shortage({ account, amount }: Bill, { amount: available, operation, attempt }: AppliedAmount): InsufficientFundsError {
  const asked = round(amount, placesOf(available), "down");
  const advice = "The rest is never charged. To collect such costs in future, raise or remove the debt limit.";
  const detail = `The account ${account} could pay ${available} of ${asked}. ${advice}`;
  return new InsufficientFundsError({ code: "insufficient_funds", status: 422, detail, operation, attempt, account, asked, available });
}

/** Returns the error for a wrong cost of which nothing is booked. */
export function costToCorrect({ id, amount }: Bill, cause: InvalidRequestError): InvalidRequestError {
  const advice = 'Call again with a cost that the ledger can count. To round decimal places, pass { rounding: "up" } or { rounding: "down" }.';
  const detail = `Nothing was charged, because the cost ${amount} is invalid (${cause.message}). ${advice}`;
  return new InvalidRequestError({ code: "invalid", status: 400, field: "amount", detail, operation: id }, { cause });
}

function tooManyPlaces({ id, amount }: Bill, booked: string): InvalidRequestError {
  const advice = 'Round your costs, or pass { rounding: "up" } or { rounding: "down" }. Do not charge this job again.';
  const detail = `The cost ${amount} has more decimal places than the ledger, and ${booked} was charged. ${advice}`;
  return new InvalidRequestError({ code: "invalid", status: 400, field: "amount", detail, operation: id });
}
