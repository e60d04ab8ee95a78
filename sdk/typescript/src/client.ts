import { readAmount } from "./amount.js";
import { type Bill, type Charge, type ChargeOptions, checkRounding, outcome, readBill, throwIfUnsaved } from "./charge.js";
import { checkId, newId, optionsObject } from "./encode.js";
import { type LeaseTopUpsOptions, Routes, type SetTopUpPolicyOptions } from "./generated/routes.js";
import type { AppliedSetting, TopUpRecord } from "./generated/types.js";
import { type Hold, type HoldOptions, withHold } from "./hold.js";
import type { Fallbacks } from "./fallbacks.js";
import { devUrl, Members } from "./members.js";
import { type Meter, type MeterOptions, OpenMeter } from "./meter.js";
import { PricedHint } from "./priced-hint.js";
import { type ChargeStats, Queue, type QueueOptions } from "./queue.js";
import type { QueueRefundOptions } from "./refund.js";
import { variable } from "./runtime.js";
import { tokenOf } from "./token.js";
import { type AroundCall, Transport } from "./transport.js";
import { warn } from "./warn.js";
import { isWorker, outlastRequest, workerTimeoutMs } from "./workers.js";

export interface BallastOptions extends QueueOptions {
  /** The HTTP addresses of the members: a list, or text with commas. Default: BALLAST_URL, or else those of `ballast dev`. */
  url?: string | readonly string[];
  /** The token for a cluster with TLS. Default: BALLAST_TOKEN. */
  token?: string;
  /** A file with the token, which may be replaced at any time. Default: BALLAST_TOKEN_FILE. */
  tokenFile?: string;
  /** Send the token to another host without TLS, as a service mesh needs it. Default: whether BALLAST_ALLOW_PLAINTEXT is 1. */
  allowPlaintext?: boolean;
  /** How long a call may take with all its retries. Default: 30,000, and 15,000 in Cloudflare Workers. */
  timeoutMs?: number;
  /** Runs around each call, in the context of its caller. Use it for traces. */
  aroundCall?: AroundCall;
}

const queueOptionNames = ["chargesDir", "maxPending", "onUncharged", "billLater"];
const optionNames = ["url", "token", "tokenFile", "allowPlaintext", "timeoutMs", "aroundCall", ...queueOptionNames];
const defaultTimeoutMs = isWorker ? workerTimeoutMs : 30_000;
const longestTimerMs = 2 ** 31 - 1;

/** A client of one cluster. Make one and share it: its concurrent changes share requests. */
export class Ballast extends Routes {
  readonly #queue: Queue;
  readonly #fallbacks: Fallbacks;
  readonly #pricedHint = new PricedHint(this);

  constructor(options: BallastOptions = {}) {
    const misspelt = Object.keys(optionsObject(options)!).find((name) => !optionNames.includes(name));
    if (misspelt) throw new TypeError(`There is no option ${misspelt}. There are: ${optionNames.join(", ")}.`);
    const { url = variable("BALLAST_URL") || devUrl, token, tokenFile, timeoutMs = defaultTimeoutMs, aroundCall } = options;
    if (!(Number.isFinite(timeoutMs) && timeoutMs >= 1 && timeoutMs <= longestTimerMs)) {
      throw new TypeError(`timeoutMs: expected milliseconds from 1 to ${longestTimerMs}, found ${timeoutMs}.`);
    }
    const members = new Members(url, tokenOf(token, tokenFile), timeoutMs);
    const { allowPlaintext = variable("BALLAST_ALLOW_PLAINTEXT") === "1" } = options;
    if (allowPlaintext !== true) members.refuseIfExposed(); // a text such as "false" from a configuration must not allow it
    const transport = new Transport(members, timeoutMs, aroundCall, options.billLater !== undefined);
    super(transport);
    this.#queue = new Queue(this, transport, members, options);
    this.#fallbacks = members.fallbacks;
  }

  /**
   * Sets an amount aside, runs `work`, and returns its result. The hold is extended while the work
   * runs. It is voided if the work throws, or ends without a charge or a capture.
   * If the work throws its own PendingChargeError, the client sends that charge no more.
   *
   * @example
   * await ballast.hold("alice", "1.00", async (hold) => {
   *   const cost = await work();
   *   await hold.charge(cost);
   * });
   */
  hold<T>(account: string, amount: string, work: (hold: Hold) => T | Promise<T>, options?: HoldOptions): Promise<T> {
    return outlastRequest(withHold(this.#queue, account, amount, work, options));
  }

  /**
   * Starts to charge for a stream or a job. It holds `step` at once, and again whenever that is
   * used up. If less is available, it holds that. If nothing is, it throws a RefusedError.
   *
   * @example
   * await using meter = await ballast.meter("alice", "0.10");
   * for await (const word of model) {
   *   await meter.add("0.01");
   *   response.write(word);
   * }
   */
  meter(account: string, step: string, options?: MeterOptions): Promise<Meter> {
    return OpenMeter.open(this.#queue, account, step, options);
  }

  /**
   * Charges for delivered work, and ends its `hold` if you name one. See {@link Hold.charge}. If
   * `maxPending` charges are pending, it throws an UnavailableError, and the charge is not kept.
   */
  async charge(account: string, cost: string, options?: ChargeOptions): Promise<Charge> {
    const bill = billOf(account, cost, optionsObject(options) ?? {});
    if (readAmount(cost) === 0n) return bill.hold === "none" ? outcome(bill) : outlastRequest(this.#queue.release(bill));
    this.#queue.admit();
    return this.#queue.sendOrThrow(this.#queue.keep(bill, this.#queue.cluster, true));
  }

  /** Sends the `request` of a pending charge, or the content of its file, to this client's cluster. The job is booked only once. */
  async repeatCharge(request: string): Promise<Charge> {
    if (!request) {
      throw new TypeError(
        "Only a pending loss has a request to repeat. If the charge was refused and the job is still unpaid, remove the cause, " +
          "and call createCharge with the loss's hold or id and retry_refused: true. See docs/reference/charges.md#refused-charges.",
      );
    }
    let bill: Bill;
    try {
      bill = readBill(request);
    } catch (cause) {
      throw new TypeError(`Expected the request of a pending charge: ${String(cause)}`, { cause });
    }
    this.#queue.admit();
    // It does not throw for a wrong cost, which the program that repeats a request cannot correct.
    return throwIfUnsaved(await this.#queue.send(this.#queue.keep(bill)));
  }

  /**
   * Refunds a charge, and keeps the refund through an outage, as `charge` keeps a charge. If the
   * charge has not arrived, the refund stays pending. It is given up once the charge can no longer
   * arrive: its hold was voided, it was refused, or 7 days have passed. Without a directory, a
   * refund that must wait throws a PendingChargeError.
   */
  async queueRefund(charge: string, options?: QueueRefundOptions): Promise<Charge> {
    const { id = newId(), amount, reference, code, ...unknown } = optionsObject(options) ?? {};
    const [misspelt] = Object.keys(unknown);
    if (misspelt) throw new TypeError(`A queued refund has no option ${misspelt}. It has: amount, id, reference, code.`);
    if (amount !== undefined && readAmount(amount) === 0n) {
      throw new TypeError("The amount of a refund must be above 0. To refund all that is left, leave it out.");
    }
    const details = { reference, code, charge: checkId(charge) };
    this.#queue.admit();
    const bill: Bill = { id: checkId(id), account: "", amount: amount ?? "0", hold: "refund", details, capture: {} };
    return this.#queue.sendOrThrow(this.#queue.keep(bill, this.#queue.cluster, true));
  }

  /**
   * Leases top-ups that are due, to charge for them. A top-up with a price is leased only with
   * `priced: true`. If you leave that option out and such a top-up waits, the client warns.
   */
  override async leaseTopUps(options?: LeaseTopUpsOptions): Promise<TopUpRecord[]> {
    const leased = await super.leaseTopUps(options);
    if (leased.length === 0 && options?.priced === undefined) await this.#pricedHint.check();
    return leased;
  }

  /** Sets or removes an account's top-up policy. With `merge`, it keeps the terms that you leave out. It emits the answer's warnings. */
  override async setTopUpPolicy(account: string, options?: SetTopUpPolicyOptions): Promise<AppliedSetting> {
    const answer = await super.setTopUpPolicy(account, options);
    for (const warning of answer.effect?.warnings ?? []) warn(`Account ${account}: ${warning}`);
    return answer;
  }

  /** Returns how many charges are pending or were given up. It makes no call. */
  chargeStats(): ChargeStats {
    return this.#queue.stats();
  }

  /** Charges open meters, and tries pending charges once more. Await it before `process.exit`. */
  close(): Promise<void> {
    return this.#queue.close().finally(() => this.#fallbacks.stop());
  }
}

function billOf(account: string, amount: string, { hold, id = newId(), reference, code, event_time, rounding, ...unknown }: ChargeOptions): Bill {
  const [misspelt] = Object.keys(unknown);
  if (misspelt) throw new TypeError(`A charge has no option ${misspelt}. It has: hold, id, reference, code, event_time, rounding.`);
  const bill = { account, amount, details: { reference, code, event_time }, capture: {}, rounding: checkRounding(rounding) };
  return hold === undefined ? { id: checkId(id), hold: "none", ...bill } : { id: checkId(hold), hold: "maybe", ...bill };
}
