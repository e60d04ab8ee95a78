import { clearInterval, setInterval } from "node:timers";
import { newId, optionsObject, parseDuration } from "./encode.js";
import { NotDoneError, RefusedError, UnknownOutcomeError } from "./errors.js";
import type { CaptureHoldOptions, CreateHoldOptions, Routes } from "./generated/routes.js";
import type { AppliedAmount } from "./generated/types.js";
import { unknownOutcome } from "./retry.js";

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
  /** Debits the whole amount. */
  capture(): Promise<AppliedAmount>;
  /** Debits this amount, and releases the rest. An amount of zero voids the hold. */
  capture(amount: string, options?: CaptureOptions): Promise<AppliedAmount>;
  /** Releases the whole amount. */
  void(): Promise<AppliedAmount>;
}

const longestIntervalMs = 3_600_000;

/** Runs `work` with a hold. See Ballast.hold. */
export async function withHold<T>(
  routes: Routes,
  account: string,
  amount: string,
  work: (hold: Hold) => T | Promise<T>,
  options?: HoldOptions,
): Promise<T> {
  if (typeof work !== "function") throw new TypeError("hold takes a function as its third argument. Without one, use createHold.");
  const [hold] = await OpenHold.open(routes, account, amount, options);
  try {
    return await work(hold);
  } finally {
    await hold.finish();
  }
}

/** A hold that is extended until it ends, or until nothing refers to it. */
export class OpenHold implements Hold {
  readonly #routes: Routes;
  readonly #timeout: string;
  readonly #lost = new AbortController();
  readonly signal: AbortSignal = this.#lost.signal;
  #timer: NodeJS.Timeout | undefined;
  #ended = false;
  /** The capture or void that runs. They run one after the other, even if nobody awaits them. */
  #ending: Promise<unknown> = Promise.resolve();
  /** The error of a capture that may yet take effect. */
  #inDoubt: UnknownOutcomeError | undefined;

  /** Returns a new hold, and the amount that it holds. */
  static async open(routes: Routes, account: string, amount: string, options?: HoldOptions): Promise<[OpenHold, string]> {
    const { timeout = "1m", in_parts }: CreateHoldOptions = optionsObject(options) ?? {};
    if (in_parts) throw new TypeError("hold captures once. For several captures, use createHold and captureHold.");
    const intervalMs = Math.min(parseDuration("timeout", timeout) / 3, longestIntervalMs);
    const { operation: id, replayed, amount: held } = await routes.createHold(account, amount, { ...options, timeout });
    try {
      if (replayed) await routes.extendHold(id, { timeout }); // it may have ended since, and then the work must not begin
    } catch (error) {
      throw error instanceof RefusedError ? error : unknownOutcome(id, error); // it speaks only of the extension
    }
    const hold = new OpenHold(routes, id, timeout);
    hold.#timer = OpenHold.#keepExtending(new WeakRef(hold), intervalMs);
    return [hold, held];
  }

  /** The timer does not keep the hold, so work that waits for something that can never happen lets it expire. */
  static #keepExtending(weak: WeakRef<OpenHold>, intervalMs: number): NodeJS.Timeout {
    const timer = setInterval(() => {
      const hold = weak.deref();
      if (!hold) return clearInterval(timer);
      // Extensions may overlap, so that one that hangs does not delay the next. They do not keep the hold either.
      hold.#routes.extendHold(hold.id, { timeout: hold.#timeout }).catch((error: unknown) => OpenHold.#notExtended(weak, error));
    }, intervalMs);
    return timer.unref();
  }

  private constructor(
    routes: Routes,
    readonly id: string,
    timeout: string,
  ) {
    this.#routes = routes;
    this.#timeout = timeout;
  }

  static async #notExtended(weak: WeakRef<OpenHold>, error: unknown): Promise<void> {
    const hold = weak.deref();
    if (!hold) return;
    await hold.#ending; // our own capture may be what ended the hold
    if (!(error instanceof RefusedError) || hold.#ended || hold.#inDoubt) return;
    hold.#end();
    hold.#lost.abort(error);
  }

  stopExtending(): void {
    clearInterval(this.#timer);
  }

  async capture(...given: [] | [amount: string, options?: CaptureOptions]): Promise<AppliedAmount> {
    const [amount, options] = given;
    if (typeof amount === "string" && /^0+(\.0+)?$/.test(amount)) return this.void();
    // An amount that is undefined is passed on as a mistake. It does not stand for the whole hold.
    return this.#endWith(() => this.#capture(given.length === 0 ? {} : { ...optionsObject(options), amount }));
  }

  async void(): Promise<AppliedAmount> {
    return this.#endWith(() => this.#routes.voidHold(this.id));
  }

  /** Voids the hold unless it has ended or may be captured. If that fails, the hold expires. */
  async finish(): Promise<void> {
    await this.#ending;
    const isOpen = !this.#ended && !this.#inDoubt;
    this.#end();
    if (isOpen) await this.void().catch(() => {});
  }

  async #capture(options: CaptureHoldOptions): Promise<AppliedAmount> {
    try {
      return await this.#routes.captureHold(this.id, { ...options, id: this.#inDoubt?.id ?? options.id ?? newId() });
    } catch (error) {
      if (error instanceof UnknownOutcomeError) this.#inDoubt = error;
      const isRecorded = error instanceof RefusedError && error.attempt !== undefined;
      if (isRecorded && error.code !== "conflict") this.#inDoubt = undefined;
      const saysNotDone = error instanceof NotDoneError || (error instanceof RefusedError && !isRecorded);
      throw saysNotDone ? (this.#inDoubt ?? error) : error; // it speaks only of this call
    }
  }

  #endWith(change: () => Promise<AppliedAmount>): Promise<AppliedAmount> {
    const done = this.#ending.then(change).then((applied) => {
      this.#end();
      return applied;
    });
    this.#ending = done.catch(() => {});
    return done;
  }

  #end(): void {
    this.#ended = true;
    this.stopExtending();
  }
}
