// Charges for a stream as it goes: it holds a step, counts costs against it, charges them, and
// holds the next.
import { placesOf, readAmount, readRoom, writeAmount } from "./amount.js";
import { type Bill, type Charge, throwIfUnsaved } from "./charge.js";
import type { Cluster } from "./cluster.js";
import { newId, optionsObject, parseDuration } from "./encode.js";
import { RefusedError } from "./errors.js";
import { HoldExpiredError } from "./generated/refusals.js";
import type { CreateHoldOptions } from "./generated/routes.js";
import { OpenHold } from "./hold.js";
import { isOutage } from "./outage.js";
import type { Queue } from "./queue.js";
import { isWrongCost } from "./retry.js";
import { runtime, type Timer } from "./runtime.js";
import { warn } from "./warn.js";
import { isWorker, outlastRequest, workerIdleMs } from "./workers.js";

export type MeterOptions = Pick<CreateHoldOptions, "reference" | "code"> & {
  /** After this time without a cost, the meter charges and releases its hold. Default: "1m". */
  timeout?: string;
};

/** Charges for a stream or a job as it goes. Close it in a `finally`, or declare it with `await using`. */
export interface Meter {
  /** The sum of the costs that were added. */
  readonly total: string;
  /** Aborts when `add` fails. Pass it to your model, so that the work stops even if a framework discards the error. */
  readonly signal: AbortSignal;
  /**
   * Counts a cost. Await it before you deliver what it pays for: if it throws, the cost is not
   * charged. It throws a RefusedError, such as InsufficientFundsError, when the money has run out.
   *
   * With `overrun`, the cost is for work that is already delivered, such as the usage in a model's
   * last chunk. It is always counted, and booked even without money. A RefusedError then says
   * that a part stays uncharged.
   *
   * Every cost gets the meter's code. For several codes, open a meter or a hold for each.
   */
  add(cost: string, options?: { overrun?: boolean }): Promise<void>;
  /**
   * Charges what was added, and releases the rest. A charge that has no answer waits in the
   * client's directory. Without a directory, it throws a PendingChargeError.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** One hold of a meter. */
interface Step {
  hold: OpenHold;
  used: bigint;
  /** Its charge has begun, so `used` must not change. */
  ended: boolean;
  /** Lets the request of a Worker end. */
  releaseRequest: () => void;
}

const longestTimerMs = 2 ** 31 - 1;

export class OpenMeter implements Meter {
  readonly #stopped = new AbortController();
  readonly #queue: Queue;
  readonly #account: string;
  readonly #stepAmount: bigint;
  readonly #details: Omit<MeterOptions, "timeout">;
  readonly #timeout: string;
  readonly #idleMs: number;
  /** The ledger's decimal places, once the cluster has answered. */
  #scale: number | undefined;
  /** The cluster of its first step. */
  #cluster: Cluster | undefined;
  #mayHaveCaps = true;
  #failures = 0;
  #warnedOfOption = false;
  #total = 0n;
  #step: Step | undefined;
  /** It keeps the process alive until the step is charged. */
  #idle: Timer | undefined;
  /** A refused charge for which no caller waited. The next call throws its error. */
  #refused: Charge | undefined;
  #closed = false;
  /** The call that runs. They run one after the other, even if nobody awaits them. */
  #running: Promise<unknown> = Promise.resolve();

  static async open(queue: Queue, account: string, step: string, options?: MeterOptions): Promise<Meter> {
    const meter = new OpenMeter(queue, account, step, options);
    await meter.#nextStep(0n);
    return meter;
  }

  private constructor(queue: Queue, account: string, step: string, options?: MeterOptions) {
    const { timeout = "1m", reference, code, ...unknown } = optionsObject(options) ?? {};
    const [misspelt] = Object.keys(unknown);
    if (misspelt) throw new TypeError(`A meter has no option ${misspelt}. It has: reference, code, timeout.`);
    this.#queue = queue;
    this.#account = account;
    this.#stepAmount = readAmount(step);
    this.#details = { reference, code };
    this.#timeout = timeout;
    this.#idleMs = Math.min(parseDuration("timeout", timeout), isWorker ? workerIdleMs : longestTimerMs);
  }

  get signal(): AbortSignal {
    return this.#stopped.signal;
  }

  get total(): string {
    return writeAmount(this.#total, this.#scale);
  }

  async add(cost: string, options?: { overrun?: boolean }): Promise<void> {
    try {
      const { overrun, ...unknown } = optionsObject(options) ?? {};
      this.#warnOfUnknown(unknown);
      if (this.#closed && !overrun) throw new TypeError("The meter is closed. Make a new one.");
      const amount = readAmount(cost);
      if (placesOf(writeAmount(amount)) > (this.#scale ?? Infinity)) {
        throw new TypeError(`The cost ${cost} has more decimal places than the ledger. Round it first.`);
      }
      if (amount > 0n) await this.#inTurn(() => (overrun ? this.#addDelivered(amount) : this.#addAhead(amount)));
    } catch (error) {
      if (++this.#failures === 2) warn(`Work for ${this.#account} goes on unpaid. Stop it when add throws, or by meter.signal: ${String(error)}`);
      this.#stopped.abort(error);
      throw error;
    }
  }

  close(): Promise<void> {
    this.#closed = true;
    return this.#inTurn(() => this.#charge(({ pending }) => pending));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** An error would stop the stream, or drop the cost of delivered work. */
  #warnOfUnknown(options: object): void {
    const [name] = Object.keys(options);
    if (name === undefined || this.#warnedOfOption) return;
    this.#warnedOfOption = true;
    warn(`meter.add ignores the option ${name}. Every cost gets the meter's code and reference, so open a meter for each code.`);
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.#running.then(work);
    this.#running = done.catch(() => {});
    return done;
  }

  async #addAhead(amount: bigint): Promise<void> {
    let step = this.#step;
    if (!step || step.ended || step.used + amount > step.hold.amount) {
      await this.#charge(({ error }) => isOutage(error) && this.#queue.outage.billsLater);
      step = await this.#nextStep(amount);
    }
    this.#count(step, amount);
  }

  async #addDelivered(amount: bigint): Promise<void> {
    const step = this.#step;
    let charge: Charge | undefined;
    if (step && !step.ended) {
      this.#count(step, amount);
      if (step.used > step.hold.amount) charge = await this.#end(step);
    } else {
      this.#total += amount;
      const cost = writeAmount(amount, this.#scale);
      const bill: Bill = { id: stepId(), account: this.#account, amount: cost, hold: "none", details: this.#details, capture: {} };
      charge = await this.#queue.send(this.#queue.keep(bill, this.#cluster));
    }
    if (charge?.error && !throwIfUnsaved(charge).pending && !isWrongCost(charge.error)) throw charge.error;
  }

  #count(step: Step, amount: bigint): void {
    step.used += amount;
    this.#total += amount;
    this.#restartIdle();
  }

  #restartIdle(): void {
    runtime.clearTimer(this.#idle);
    this.#idle = runtime.setTimeout(() => void this.#chargeUnasked(), this.#idleMs);
  }

  async #nextStep(least: bigint): Promise<Step> {
    this.#queue.admit();
    const amount = least > this.#stepAmount ? least : this.#stepAmount;
    const room = this.#mayHaveCaps ? await this.#queue.outage.ask(() => this.#roomBelowCaps()) : undefined;
    const hold = await this.#hold(room && least <= room && room < amount ? room : amount, least);
    this.#scale ??= hold.scale;
    this.#cluster ??= this.#queue.cluster;
    this.#restartIdle();
    this.#queue.beforeClose.add(this.#chargeUnasked);
    const step: Step = { hold, used: 0n, ended: false, releaseRequest() {} };
    void outlastRequest(new Promise<void>((resolve) => (step.releaseRequest = resolve)));
    return (this.#step = step);
  }

  /** Asks before a hold, because a hold that a cap refuses would tell its owner that work was refused. */
  async #roomBelowCaps(): Promise<bigint | undefined> {
    try {
      const { levels, spendable } = await this.#queue.routes.getBudget(this.#account, { code: this.#details.code?.toString() });
      this.#mayHaveCaps = levels.some((level) => [level.caps, level.calendar_caps, level.code_caps].some((caps) => caps?.length));
      return readRoom(spendable);
    } catch (error) {
      if (isOutage(error)) throw error;
      this.#mayHaveCaps = false;
      return undefined; // if something is wrong, the hold will say so
    }
  }

  /** Holds an amount, or what is left of the money if that is at least `least`. */
  async #hold(amount: bigint, least: bigint, hasExpired = false): Promise<OpenHold> {
    try {
      const options = { ...this.#details, id: stepId(), timeout: this.#timeout };
      return await OpenHold.open(this.#queue, this.#account, writeAmount(amount), options, least, this.#cluster);
    } catch (error) {
      // Its answer took longer than its timeout, which says nothing about the money.
      if (error instanceof HoldExpiredError && !hasExpired) return this.#hold(amount, least, true);
      const left = error instanceof RefusedError ? readRoom(error.available) : 0n;
      if (left === 0n || left < least || left >= amount) throw error;
      return this.#hold(left, least, hasExpired);
    }
  }

  /** Charges when the meter is idle, or its client is closed. */
  readonly #chargeUnasked = (): Promise<void> =>
    this.#inTurn(async () => {
      const charge = this.#step && (await this.#end(this.#step));
      if (charge?.error instanceof RefusedError) this.#refused = charge;
    });

  /** Ends the open step, and throws its error unless the caller can go on with that. */
  async #charge(canGoOn: (charge: Charge) => boolean): Promise<void> {
    const charge = this.#refused ?? (this.#step && throwIfUnsaved(await this.#end(this.#step)));
    this.#refused = undefined;
    // A wrong cost's whole units are booked, and the rest is a loss.
    if (charge?.error && !canGoOn(charge) && !isWrongCost(charge.error)) throw charge.error;
  }

  /** Charges and forgets the step, unless its charge is turned away, as with a wrong token. The next call repeats that. */
  async #end(step: Step): Promise<Charge> {
    runtime.clearTimer(this.#idle);
    step.ended = true;
    const charge = await step.hold.settle(writeAmount(step.used, this.#scale)).finally(() => {
      this.#queue.beforeClose.delete(this.#chargeUnasked);
      step.releaseRequest();
    });
    if (!charge.pending || isOutage(charge.error)) this.#step = undefined;
    return charge;
  }
}

/** By the prefix, an account's activity knows that equal steps are no duplicates. */
function stepId(): string {
  return `meter-${newId()}`;
}
