// A refund that waits in the queue of charges, until the cluster has answered and its charge has arrived.
import { readAmount } from "./amount.js";
import { adoptAfterMs, type Bill, type Charge, type ChargeOptions, derivedId, effectOf, outcome } from "./charge.js";
import { NotFoundError } from "./errors.js";
import { UnknownEntryError, UnknownHoldError } from "./generated/refusals.js";
import type { Routes } from "./generated/routes.js";
import { runtime } from "./runtime.js";

export interface QueueRefundOptions extends Pick<ChargeOptions, "id" | "reference" | "code"> {
  /** A part of the charge. Default: all that is left. */
  amount?: string;
}

/** A refund waits so long after its charge seems to have ended. Another worker may still be booking it. */
const graceMs = 2 * adoptAfterMs;
const longestPauseMs = 3_600_000;
/** The default id window, within which a pending charge must be sent. */
const longestWaitMs = 7 * 24 * 3_600_000;

/** The state of a refund whose charge is unknown to the cluster. */
export class RefundWait {
  /** By the cluster's clock. */
  #queuedAt: number | undefined;
  /** Since when its charge seems to have ended. */
  #endedAt: number | undefined;
  #nextTry = 0;

  get isDue(): boolean {
    return runtime.now() >= this.#nextTry;
  }

  /** Sends the refund, as a new attempt if it was refused before. It throws what is final. */
  async send(routes: Routes, bill: Bill, ageMs: number, isChargeKept: boolean): Promise<Charge> {
    const { charge = "", ...details } = bill.details;
    const part = readAmount(bill.amount) > 0n ? { amount: bill.amount } : {};
    try {
      const applied = await routes.refund(charge, { ...details, ...part, id: bill.id, retry_refused: true });
      return outcome(bill, { amount: applied.amount, ...effectOf(applied) });
    } catch (error) {
      if (!(error instanceof UnknownEntryError)) throw error;
      const now = runtime.now();
      this.#nextTry = now + Math.min(ageMs / 10, longestPauseMs);
      const hasEnded = !isChargeKept && (await this.#hasEnded(routes, charge, ageMs));
      this.#endedAt = hasEnded ? (this.#endedAt ?? now) : undefined;
      return outcome(bill, { pending: now - (this.#endedAt ?? now) < graceMs, error });
    }
  }

  /** Reports whether a charge's hold was voided, the charge was refused, or 7 days have passed. */
  async #hasEnded(routes: Routes, charge: string, ageMs: number): Promise<boolean> {
    const hold = await routes.getHold(charge).catch((error: unknown) => {
      if (error instanceof NotFoundError || error instanceof UnknownHoldError) return undefined;
      throw error;
    });
    const first = await routes.getOperation(charge);
    // If the work began during an outage, its hold may never have come.
    const { result, state } = first.result ? first : await routes.getOperation(derivedId(charge, "/charge"));
    const now = Date.parse(state.log_time ?? "");
    this.#queuedAt ??= now - ageMs;
    const isRefused = result !== undefined && result.code !== "applied" && result.code !== "too_early"; // an early charge is pending
    return hold?.state !== "open" && (hold?.state === "voided" || isRefused || now - this.#queuedAt > longestWaitMs);
  }
}
