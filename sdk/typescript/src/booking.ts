// Sends a bill as the operation `charge`. The cluster decides how much is booked, and books it once.
import { placesOf, readAmount, roundDown } from "./amount.js";
import { type Bill, type Booked, derivedId, isCapture, isForeign } from "./charge.js";
import { sendWhenDue } from "./early.js";
import { InvalidRequestError, RefusedError } from "./errors.js";
import { HoldReservedError, InsufficientFundsError } from "./generated/refusals.js";
import type { Routes } from "./generated/routes.js";
import type { AppliedAmount } from "./generated/types.js";
import { runtime } from "./runtime.js";
import { bookInSteps, lacksCharges } from "./steps.js";

/** For so long, a cluster that lacks the operation gets the steps at once. */
const askAgainMs = 60_000;

/** Books the bills of one client. */
export class Booker {
  readonly #routes: Routes;
  #stepsUntil = 0;

  constructor(routes: Routes) {
    this.#routes = routes;
  }

  /** Books as much as the debt limit covers and the ledger can count. It throws refusals and failures. */
  async book(bill: Bill): Promise<Booked> {
    if (isCapture(bill)) return bookInSteps(this.#routes, bill);
    try {
      return await this.#bookExactly(bill);
    } catch (error) {
      if (!(error instanceof InvalidRequestError && error.field === "amount")) throw error;
      const amount = roundDown(bill.amount, (await this.#routes.getAccount(bill.account)).scale);
      if (readAmount(amount) === readAmount(bill.amount)) throw error;
      const booked = await this.#bookExactly({ ...bill, amount, capture: { ...bill.capture, amount } });
      return { ...booked, error: booked.error ?? tooManyPlaces(bill, amount) };
    }
  }

  async #bookExactly(bill: Bill): Promise<Booked> {
    try {
      if (runtime.now() < this.#stepsUntil) return await bookInSteps(this.#routes, bill);
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
      // The version may have been raised, and another worker may have charged.
    }
    try {
      return await this.#charge(bill);
    } catch (error) {
      if (lacksCharges(error)) this.#stepsUntil = runtime.now() + askAgainMs;
      else if (!(error instanceof HoldReservedError) || isForeign(bill)) throw error;
    }
    return bookInSteps(this.#routes, bill);
  }

  async #charge(bill: Bill): Promise<Booked> {
    const cost = readAmount(bill.amount);
    // With a hold, the cluster derives the same id, which traces and errors should show.
    const names = bill.hold === "none" ? { id: bill.id } : { hold: bill.id, id: derivedId(bill.id, cost > 0n ? "/charge" : "/no-charge") };
    const applied = await sendWhenDue(this.#routes, (attempt) =>
      this.#routes.createCharge(bill.account, bill.amount, { ...bill.details, ...names, ...attempt }),
    );
    const amount = readAmount(applied.amount);
    return { amount, error: amount < cost ? shortage(bill, applied) : undefined, applied };
  }
}

/** Returns the refusal that the whole cost would have got. */
function shortage({ account, amount }: Bill, { amount: available, operation, attempt }: AppliedAmount): InsufficientFundsError {
  const asked = roundDown(amount, placesOf(available));
  const advice = "The rest is written off. To collect such costs in future, raise the debt limit.";
  const detail = `The account ${account} could pay ${available} of ${asked}. ${advice}`;
  return new InsufficientFundsError({ code: "insufficient_funds", status: 422, detail, operation, attempt, account, asked, available });
}

function tooManyPlaces({ id, amount }: Bill, rounded: string): InvalidRequestError {
  const detail = `The cost ${amount} has more decimal places than the ledger, so ${rounded} was charged. Round your costs.`;
  return new InvalidRequestError({ code: "invalid", status: 400, field: "amount", detail, operation: id });
}
