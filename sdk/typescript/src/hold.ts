import { placesOf, readAmount, type Rounding, writeAmount } from "./amount.js";
import { type Bill, type Charge, checkRounding, type HoldChargeOptions, outcome, throwIfUnsaved } from "./charge.js";
import type { Cluster } from "./cluster.js";
import { checkId, checkName, newId, optionsObject, parseDuration } from "./encode.js";
import { NotDoneError, PendingChargeError, RefusedError, UnknownOutcomeError } from "./errors.js";
import { ConflictError } from "./generated/refusals.js";
import type { CaptureHoldOptions, CreateHoldOptions, Routes } from "./generated/routes.js";
import type { AppliedAmount } from "./generated/types.js";
import type { Kept } from "./kept.js";
import { isOutage } from "./outage.js";
import type { Queue } from "./queue.js";
import { unknownOutcome } from "./retry.js";
import { runtime, sleep, type Timer, unref } from "./runtime.js";
import { giveUp } from "./transport.js";
import { warn } from "./warn.js";
import { outlastRequest } from "./workers.js";

export type HoldOptions = Omit<CreateHoldOptions, "in_parts" | "timeout"> & {
  /** How long the amount stays held if your process dies, such as "30s". Default: "1m". */
  timeout?: string;
};

export type CaptureOptions = Omit<CaptureHoldOptions, "amount" | "last">;

/** An amount that is set aside while your work runs. */
export interface Hold {
  readonly id: string;
  /** Aborts if the hold turns out to have expired, or somebody else has ended it. */
  readonly signal: AbortSignal;
  /**
   * Charges for work that is delivered, even above the hold, and releases the rest. A cost of zero is free.
   *
   * It does not throw for a refusal, or for a charge that waits in the client's directory. The
   * result says which happened. Without a directory, a charge that has no answer throws a
   * PendingChargeError. If you catch that error and deliver the work, the client keeps sending the
   * charge. If the error leaves the hold's function, the work has failed, and the client stops.
   *
   * A cost with more decimal places than the ledger needs a `rounding`. Otherwise it throws an
   * InvalidRequestError, nothing is charged, and the hold stays open for the corrected call.
   */
  charge(cost: string, options?: HoldChargeOptions): Promise<Charge>;
  /** Debits the whole amount. */
  capture(): Promise<AppliedAmount>;
  /** Debits this amount, and releases the rest. An amount of zero voids the hold. */
  capture(amount: string, options?: CaptureOptions): Promise<AppliedAmount>;
  /** Releases the whole amount. */
  void(): Promise<AppliedAmount>;
}

const defaultTimeout = "1m";
const defaultTimeoutMs = parseDuration("timeout", defaultTimeout);
const longestIntervalMs = 3_600_000;
const pauseMs = 1000;
/** A version that no account reaches. */
const noVersion = Number.MAX_SAFE_INTEGER;

interface Creation {
  amount: string;
  answer: Promise<string>;
  /** Ends the tries of the call. */
  tries: AbortController;
}

/** Runs `work` with a hold. See Ballast.hold. */
export async function withHold<T>(
  queue: Queue,
  account: string,
  amount: string,
  work: (hold: Hold) => T | Promise<T>,
  options?: HoldOptions,
): Promise<T> {
  if (typeof work !== "function") throw new TypeError("hold takes a function as its third argument. Without one, use createHold.");
  const hold = await OpenHold.open(queue, account, amount, options);
  try {
    return await work(hold);
  } catch (error) {
    if (hasPendingCharge(error, hold.id)) hold.withdrawCharge();
    throw error;
  } finally {
    await hold.leave();
  }
}

/** Looks into other errors too, because frameworks, `Promise.any` and a failed disposal wrap the error that has ended the work. */
function hasPendingCharge(thrown: unknown, id: string): boolean {
  const all = new Set([thrown]);
  for (const one of all) {
    if (one instanceof PendingChargeError && one.id === id) return true;
    const { cause, errors, suppressed } = Object(one) as Record<string, unknown>;
    for (const inner of [cause, errors, suppressed].flat()) all.add(inner);
  }
  return false;
}

/** A hold that is extended until it ends, or until nothing refers to it. */
export class OpenHold implements Hold {
  readonly id: string;
  /** What is held, or lent during an outage. */
  amount = 0n;
  /** The ledger's decimal places, if the cluster has answered. */
  scale: number | undefined;
  readonly #queue: Queue;
  /** The cluster in which the work has begun. */
  #cluster: Cluster;
  readonly #account: string;
  readonly #details: Bill["details"];
  readonly #timeout: string;
  readonly #timeoutMs: number;
  /** Ends the tries to create the hold. */
  readonly #tries = new AbortController();
  readonly #lost = new AbortController();
  #timer: Timer | undefined;
  #state: Bill["hold"] = "maybe";
  #kept: Kept | undefined;
  #ended = false;
  /** The hold's function has ended, so no error can withdraw a charge. */
  #wasLeft = false;
  /** The capture or void that runs. They run one after the other, even if nobody awaits them. */
  #ending: Promise<unknown> = Promise.resolve();
  /** The error of a capture that may yet take effect. */
  #inDoubt: UnknownOutcomeError | undefined;
  /** The call that makes the hold, if the library made the id, and the work began without its answer. */
  #creation: Creation | undefined;

  /**
   * Returns a new hold. `least` is given for a meter's step: during an outage, it can do with that
   * much. A later step also has its meter's `cluster`.
   */
  static async open(queue: Queue, account: string, amount: string, options?: HoldOptions, least?: bigint, cluster?: Cluster): Promise<OpenHold> {
    const hold = new OpenHold(queue, account, optionsObject(options) ?? {});
    queue.admit(hold.id);
    const tries = hold.#tries;
    const routes = cluster ? queue.routesIn(cluster) : queue.routes;
    const signal = queue.outage.billsLater ? tries.signal : undefined; // only then can the work begin while the call runs
    let creation: Creation | undefined;
    const asking = queue.outage.ask(
      () => (creation = { amount, answer: hold.#create(routes, amount, signal, options), tries }).answer,
      () => hold.#borrow(readAmount(amount), least),
    );
    const held = await asking.catch((error: unknown) => {
      if (least !== undefined) hold.#voidUnanswered(creation); // only a block's caller can come back with the error's id
      throw error;
    });
    hold.#cluster = cluster ?? queue.cluster;
    if (held === undefined) {
      if (least !== undefined || options?.id === undefined) hold.#creation = creation;
    } else {
      hold.#state = "made";
      hold.amount = readAmount(held);
      hold.scale = placesOf(held);
      hold.#extendLater();
    }
    return hold;
  }

  /** Node makes a controller's signal only when it is asked for. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  get #routes(): Routes {
    return this.#queue.routesIn(this.#cluster);
  }

  /** Returns the amount that is held. */
  async #create(routes: Routes, amount: string, signal: AbortSignal | undefined, options?: HoldOptions): Promise<string> {
    const [id, timeout] = [this.id, this.#timeout];
    const all = { ...options, id, timeout, [giveUp]: signal };
    const { replayed, amount: held } = await routes.createHold(this.#account, amount, all);
    try {
      if (replayed) await routes.extendHold(id, { timeout }); // it may have ended since, and then the work must not begin
    } catch (error) {
      throw error instanceof RefusedError ? error : unknownOutcome(id, error); // it speaks only of the extension
    }
    return held;
  }

  /** Voids in the background a hold that may have been made. Closing the client makes a last try. */
  #voidUnanswered(creation: Creation | undefined): void {
    if (!creation) return;
    const closing = new AbortController();
    const voiding = this.#fenceOrVoid(creation, closing.signal).finally(() => this.#queue.beforeClose.delete(close));
    const close = () => (closing.abort(), voiding);
    this.#queue.beforeClose.add(close);
    void outlastRequest(voiding);
  }

  /**
   * Uses up the hold's id with a hold that is certain to be refused. After a conflict, it voids the real hold.
   *
   * A repeat of the hold could open a top-up. A void of a missing hold uses up no id, because the door refuses it.
   */
  async #fenceOrVoid({ amount, answer, tries }: Creation, closing: AbortSignal): Promise<void> {
    const expiry = runtime.now() + this.#timeoutMs;
    tries.abort();
    let failure = await answer.then(() => undefined, (error: unknown) => error);
    if (failure && failure !== tries.signal.reason && !(failure instanceof UnknownOutcomeError)) return; // it was not made
    for (let isLast = false; !isLast; ) {
      if (failure) await sleep(pauseMs, { signal: closing, ref: false });
      isLast = closing.aborted || runtime.now() >= expiry;
      try {
        if (failure) await this.#routes.createHold(this.#account, amount, { id: this.id, if_version: noVersion }).catch(ignoreConflict);
        await this.#routes.voidHold(this.id, this.#details);
        return;
      } catch (error) {
        if (!isOutage((failure = error))) return; // it will never be made, has ended, or will expire
      }
    }
  }

  #borrow(most: bigint, least = most): boolean {
    this.amount = this.#queue.outage.lend(this.#account, this.id, least, most);
    return this.amount > 0n;
  }

  #extendLater(): void {
    this.#timer = OpenHold.#scheduleExtension(weakly(this), Math.min(this.#timeoutMs / 3, longestIntervalMs));
  }

  /** The timer does not keep the hold, so work that waits for something that can never happen lets it expire. */
  static #scheduleExtension(weak: Weak<OpenHold>, intervalMs: number): Timer {
    const extend = () => {
      const hold = weak.deref();
      if (!hold) return;
      hold.#extendLater();
      // Extensions may overlap, so that one that hangs does not delay the next. They do not keep the hold either.
      hold.#routes.extendHold(hold.id, { timeout: hold.#timeout }).catch((error: unknown) => OpenHold.#notExtended(weak, error));
    };
    return unref(runtime.setLimit(extend, intervalMs));
  }

  private constructor(queue: Queue, account: string, { id = newId(), timeout = defaultTimeout, reference, code, event_time, in_parts }: CreateHoldOptions) {
    if (in_parts) throw new TypeError("hold captures once. For several captures, use createHold and captureHold.");
    this.id = checkId(id);
    // During an outage, the work begins before any request has checked these.
    checkName("account", account);
    checkName("code", code);
    this.#queue = queue;
    this.#cluster = queue.cluster;
    this.#account = account;
    this.#details = { reference, code, event_time };
    this.#timeout = timeout;
    this.#timeoutMs = timeout === defaultTimeout ? defaultTimeoutMs : parseDuration("timeout", timeout);
  }

  static async #notExtended(weak: Weak<OpenHold>, error: unknown): Promise<void> {
    const hold = weak.deref();
    if (!hold) return;
    await hold.#ending; // our own capture may be what ended the hold
    if (!(error instanceof RefusedError) || hold.#ended || hold.#inDoubt) return;
    hold.#end();
    hold.#lost.abort(error);
  }

  async charge(cost: string, options?: HoldChargeOptions): Promise<Charge> {
    const { rounding, ...unknown } = options instanceof Object ? options : {};
    const [name] = Object.keys(unknown);
    if (name) warn(`hold.charge ignores the option ${name}. Give the code and the reference to ballast.hold, after the function.`);
    checkRounding(rounding);
    return readAmount(cost) > 0n ? this.#endWith(() => this.#sendCharge(cost, rounding)) : this.settle(cost);
  }

  async #sendCharge(cost: string, rounding: Rounding | undefined): Promise<Charge> {
    if (this.scale !== undefined) this.#cluster.noteScale(this.#account, this.scale);
    const wasOpen = !this.#ended;
    const kept = this.#handOver({ ...this.#bill(cost), rounding }, true);
    try {
      return await this.#queue.sendOrThrow(kept, !this.#wasLeft);
    } catch (error) {
      if (!kept.isRejected) throw error;
      this.#kept = undefined;
      this.#ended = !wasOpen;
      if (wasOpen && this.#state === "made") this.#extendLater();
      throw error;
    }
  }

  /** Sends the pending charge no more. The hold is left to expire, so that `repeatCharge` can still use it. */
  withdrawCharge(): void {
    this.#queue.withdraw(this.id);
    if (!this.#kept?.file) this.#kept = undefined;
  }

  /** Notes the end of the hold's function. A charge that is still pending belongs to delivered work. */
  async leave(): Promise<void> {
    this.#wasLeft = true;
    await this.finish();
    if (this.#kept?.isPending) await this.#queue.confirm(this.#kept);
  }

  /** Charges a meter's step. Every error of the charge is in the result, because no caller may be waiting. */
  async settle(cost: string): Promise<Charge> {
    if (readAmount(cost) > 0n) return this.#endWith(() => this.#queue.send(this.#handOver(this.#bill(cost))));
    await this.finish();
    return outcome(this.#bill(cost));
  }

  async capture(...given: [] | [amount: string, options?: CaptureOptions]): Promise<AppliedAmount> {
    const [amount, options] = given;
    if (typeof amount === "string" && /^0+(\.0+)?$/.test(amount)) return this.void();
    // An amount that is undefined is passed on as a mistake. It does not stand for the whole hold.
    return this.#endWith(() => this.#capture(given.length === 0 ? {} : { ...optionsObject(options), amount }));
  }

  async void(): Promise<AppliedAmount> {
    return this.#endWith(async () => {
      const applied = await this.#routes.voidHold(this.id, this.#details);
      this.#end();
      this.#state = "voided";
      return applied;
    });
  }

  /** Voids the hold unless it has ended or may be captured. If that fails, the hold expires. */
  async finish(): Promise<void> {
    await this.#ending;
    const isOpen = !this.#ended && !this.#inDoubt;
    this.#end();
    if (isOpen) this.#voidUnanswered(this.#creation);
    if (isOpen && this.#state === "made") await this.#queue.outage.ask(() => this.void()).catch(() => {});
  }

  #bill(amount: string): Bill {
    return { id: this.id, account: this.#account, amount, hold: this.#state, details: this.#details, capture: {} };
  }

  /** Leaves the end of the hold to the queue. */
  #handOver(bill: Bill, isCorrectable = false): Kept {
    if (this.#kept && readAmount(this.#kept.bill.amount) !== readAmount(bill.amount)) {
      throw new TypeError(`The hold ${this.id} is charged with ${this.#kept.bill.amount}. It takes no other cost.`);
    }
    this.#kept ??= this.#queue.keep(bill, this.#cluster, isCorrectable);
    if (this.#state === "maybe") this.#tries.abort(); // the work is done, and its charge must not wait for the hold
    this.#end();
    return this.#kept;
  }

  async #capture(given: CaptureHoldOptions): Promise<AppliedAmount> {
    const options = { ...given, id: this.#inDoubt?.id ?? given.id ?? newId() };
    // After an error the caller may charge in another way, so a capture is kept only if it has no
    // hold to end.
    if (options.credit_account || (!this.#kept && this.#state !== "maybe")) return this.#sendCapture(options);
    const kept = this.#keepCapture(options);
    const { pending, error } = throwIfUnsaved(await this.#queue.send(kept, !this.#wasLeft));
    if (kept.applied) return kept.applied;
    throw pending ? stillPending(kept.bill.capture.id, error) : error!;
  }

  #keepCapture(capture: CaptureHoldOptions): Kept {
    const { reference = this.#details.reference ?? capture.id, code = this.#details.code, event_time } = capture;
    const bill = this.#bill("amount" in capture ? capture.amount! : writeAmount(this.amount));
    return this.#handOver({ ...bill, details: { reference, code, event_time }, capture });
  }

  async #sendCapture(options: CaptureHoldOptions): Promise<AppliedAmount> {
    // The caller may be a callback whose errors are discarded.
    if (this.#state === "voided") warn(`The hold ${this.id} was voided before its capture, so nothing is charged. Use charge.`);
    try {
      return await this.#routes.captureHold(this.id, options);
    } catch (error) {
      if (error instanceof UnknownOutcomeError) this.#inDoubt = error;
      const isRecorded = error instanceof RefusedError && error.attempt !== undefined;
      if (isRecorded && error.code !== "conflict") this.#inDoubt = undefined;
      const saysNotDone = error instanceof NotDoneError || (error instanceof RefusedError && !isRecorded);
      throw saysNotDone ? (this.#inDoubt ?? error) : error; // it speaks only of this call
    }
  }

  #endWith<T>(change: () => Promise<T>): Promise<T> {
    const done = this.#ending.then(change).then((applied) => {
      this.#end();
      return applied;
    });
    this.#ending = done.catch(() => {});
    return done;
  }

  #end(): void {
    this.#ended = true;
    runtime.clearTimer(this.#timer);
    if (this.#state === "maybe" && !this.#kept) this.#queue.outage.release(this.#account, this.id);
  }
}

function ignoreConflict(error: unknown): void {
  if (!(error instanceof ConflictError)) throw error;
}

type Weak<T extends object> = Pick<WeakRef<T>, "deref">;

/** A Worker with a compatibility date before May 2025 has no WeakRef. Its timers end with the request. */
function weakly<T extends object>(target: T): Weak<T> {
  return typeof WeakRef === "undefined" ? { deref: () => target } : new WeakRef(target);
}

function stillPending(id: string | undefined, cause: unknown): UnknownOutcomeError {
  const detail = "The capture has no answer yet. The client keeps it and sends it again, so do not charge in another way.";
  return new UnknownOutcomeError({ code: "outcome_unknown", detail, operation: id }, { cause });
}
