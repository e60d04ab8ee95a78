// Decides whether work may begin while the cluster is away.
import { readAmount } from "./amount.js";
import { clusterLeft } from "./cluster.js";
import { NotDoneError, RefusedError, UnavailableError, UnknownOutcomeError } from "./errors.js";
import { runtime } from "./runtime.js";

export type BillLater = string | ((account: string) => string);

/** After so long without an answer, a client that bills later goes on. A failover takes less. */
export const patienceMs = 5000;

/** Reports whether a call failed because no member could serve it. */
export function isOutage(error: unknown): boolean {
  if (!(error instanceof UnknownOutcomeError)) return error instanceof UnavailableError && error.cause !== clusterLeft;
  const { cause } = error;
  const saysWhy = cause instanceof NotDoneError || cause instanceof RefusedError || cause instanceof UnknownOutcomeError;
  return !saysWhy || isOutage(cause);
}

/** Knows whether the cluster is away, and what each account has got without a hold. */
export class Outage {
  readonly billsLater: boolean;
  readonly #limit: BillLater;
  /** Reports whether charges are being sent, whose answers will show the end of the outage. */
  readonly #isWatched: () => boolean;
  readonly #owed = new Map<string, Map<string, bigint>>();
  #failedAt: number | undefined;

  constructor(limit: BillLater | undefined, isWatched: () => boolean) {
    this.billsLater = limit !== undefined;
    this.#limit = limit ?? "0";
    this.#isWatched = isWatched;
    if (typeof this.#limit !== "function") readAmount(this.#limit);
  }

  note(isAway: boolean): void {
    this.#failedAt = isAway && this.billsLater ? runtime.now() : undefined;
  }

  /** Work should go on without waiting for the cluster. */
  get isOn(): boolean {
    return this.#failedAt !== undefined && (this.#isWatched() || runtime.now() - this.#failedAt < patienceMs);
  }

  /** Makes a call. Returns nothing if the cluster is away, the client bills later, and the caller can do without. */
  async ask<T>(call: () => Promise<T>, canDoWithout = () => true, showsOutage = true): Promise<T | undefined> {
    if (!this.billsLater) return call();
    if (this.isOn && canDoWithout()) return undefined;
    const calling = call();
    const isAway = await new Promise<boolean>((resolve) => {
      const timer = runtime.setTimeout(() => resolve(true), patienceMs);
      void calling.then(() => false, isOutage).then(resolve).then(() => runtime.clearTimer(timer));
    });
    if (showsOutage) this.note(isAway);
    return isAway && canDoWithout() ? undefined : calling;
  }

  /** Reserves as much of the account's limit as it can. Returns 0 if that is less than `least`. */
  lend(account: string, id: string, least: bigint, most: bigint): bigint {
    const limit = readAmount(typeof this.#limit === "function" ? this.#limit(account) : this.#limit);
    const owed = this.#owed.get(account);
    const room = [...(owed?.values() ?? [])].reduce((left, amount) => left - amount, limit);
    if (room <= 0n || most === 0n || room < least || owed?.has(id)) return 0n; // work with the same id would be charged only once
    const amount = room < most ? room : most;
    this.owe(account, id, amount);
    return amount;
  }

  owe(account: string, id: string, amount: bigint): void {
    this.#owed.set(account, (this.#owed.get(account) ?? new Map<string, bigint>()).set(id, amount));
  }

  release(account: string, id: string): void {
    const owed = this.#owed.get(account);
    if (owed?.delete(id) && owed.size === 0) this.#owed.delete(account);
  }
}
