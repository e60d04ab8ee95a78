// Keeps each charge until the cluster has answered it.
import { placesOf, readAmount, round, writeAmount } from "./amount.js";
import { book, bookWholeUnits, costToCorrect } from "./booking.js";
import { adoptAfterMs, type Bill, bookedOutcome, type Charge, costOf, outcome, throwIfUnsaved } from "./charge.js";
import type { Cluster } from "./cluster.js";
import type { Directory } from "./directory.js";
import { encodeBody } from "./encode.js";
import { BallastError, InvalidRequestError, NotFoundError, PendingChargeError, RefusedError, UnavailableError } from "./errors.js";
import { ConflictError, HoldCapturedError, InsufficientFundsError } from "./generated/refusals.js";
import { Routes } from "./generated/routes.js";
import { Kept, silence } from "./kept.js";
import type { Members } from "./members.js";
import { type BillLater, isOutage, Outage } from "./outage.js";
import { checkLasts, isFunction } from "./platform.js";
import { RefundWait } from "./refund.js";
import { asPending, isWrongCost } from "./retry.js";
import { runtime, sleep, type Timer, unref, variable } from "./runtime.js";
import { storage } from "./storage.js";
import type { Transport } from "./transport.js";
import { warn } from "./warn.js";
import { outlastRequest } from "./workers.js";

export interface QueueOptions {
  /**
   * Where pending charges outlive the process. Processes can share it. Default:
   * BALLAST_CHARGES_DIR. Without it, a charge that has no answer throws a PendingChargeError.
   */
  chargesDir?: string;
  /** With so many pending charges, new work is refused. Default: 10,000. */
  maxPending?: number;
  /**
   * Is called for delivered work that will not be booked, or whose charge has no answer and is on no
   * disk. It gets a hold's pending charge when the hold's function ends, unless the charge's error ends it.
   */
  onUncharged?: (charge: Charge) => unknown;
  /** How much each account gets during an outage, or a function of the account. It needs a directory. Default: nothing. */
  billLater?: BillLater;
}

/** The state of a client's charges, for your metrics. */
export interface ChargeStats {
  /** How many charges the cluster has not answered yet. */
  pending: number;
  /** The age of the oldest of them, or 0. */
  oldestSeconds: number;
  /** How many charges were reported as uncharged since the client was made. */
  uncharged: number;
}

/** A refund can also fail while the members index old holds, and serve all other calls. */
const showsOutage = (kept: Kept): boolean => kept.bill.hold !== "refund";

const pauseMs = 1000;
const atOnce = 256;

/** The charges of one client. */
export class Queue {
  /** The queues that have charges, which the end of the process must not drop silently. */
  static readonly #busy = new Set<Queue>();
  static #watchesExit = false;

  readonly outage: Outage;
  /** What `close` runs first. Each charges the open step of a meter, or makes the last try to void an unanswered hold. */
  readonly beforeClose = new Set<() => Promise<void>>();
  readonly #kept = new Map<string, Kept>();
  readonly #firstTries = new Set<Promise<Charge>>();
  readonly #members: Members;
  readonly #transport: Transport;
  readonly #boundRoutes = new WeakMap<Cluster, Routes>();
  readonly #directory: Directory | undefined;
  readonly #maxPending: number;
  readonly #onUncharged: QueueOptions["onUncharged"];
  #uncharged = 0;
  #sender: { closing: AbortController; done: Promise<void> } | undefined;
  #nextScan: Timer | undefined;

  constructor(
    readonly routes: Routes,
    transport: Transport,
    members: Members,
    { chargesDir = variable("BALLAST_CHARGES_DIR"), maxPending = 10_000, onUncharged, billLater }: QueueOptions,
  ) {
    if (!(maxPending >= 1)) throw new TypeError(`maxPending: expected at least 1, found ${maxPending}.`);
    this.#members = members;
    this.#transport = transport;
    this.#maxPending = maxPending;
    this.#onUncharged = onUncharged;
    if (chargesDir) checkLasts(chargesDir);
    if (!chargesDir && billLater !== undefined) {
      throw new TypeError("billLater needs a directory for charges. Pass chargesDir, or set BALLAST_CHARGES_DIR.");
    }
    this.outage = new Outage(billLater, () => [...this.#kept.values()].some(showsOutage));
    this.#directory = chargesDir ? storage.openDirectory(chargesDir, members) : undefined;
    if (this.#directory) this.#wake();
  }

  /** The cluster in which new work begins. */
  get cluster(): Cluster {
    return this.#members.cluster;
  }

  /** Returns the calls for work that has begun in a cluster. They fail if the client has left that cluster. */
  routesIn(cluster: Cluster): Routes {
    let routes = this.#boundRoutes.get(cluster);
    if (!routes) this.#boundRoutes.set(cluster, (routes = new Routes(this.#transport.within(cluster))));
    return routes;
  }

  stats(): ChargeStats {
    const now = Date.now();
    const oldest = [...this.#kept.values()].reduce((oldest, { since }) => Math.min(oldest, since), now);
    return { pending: this.#kept.size, oldestSeconds: (now - oldest) / 1000, uncharged: this.#uncharged };
  }

  /** Refuses new work if the queue is full, so that no charge has to be dropped. It also refuses a hold whose work is done. */
  admit(hold?: string): void {
    if (hold !== undefined && this.#kept.has(hold)) {
      const detail = `The work with the id ${hold} is done, and its charge is pending. Do not run it again.`;
      throw new HoldCapturedError({ code: "hold_captured", detail, operation: hold });
    }
    if (this.#kept.size >= this.#maxPending) {
      const detail = `Not done: ${this.#kept.size} charges are pending. Try again later, or raise maxPending.`;
      throw new UnavailableError({ code: "queue_full", detail });
    }
  }

  /** Adds a bill, unless one with its id is there. The caller must send it. */
  keep(bill: Bill, cluster = this.cluster, isCorrectable = false): Kept {
    let kept = this.#kept.get(bill.id);
    if (kept && kept.cluster.is(cluster) && (kept.origin?.cluster ?? cluster.id) === cluster.id) {
      const isSame = kept.bill.account === bill.account && readAmount(kept.bill.amount) === readAmount(bill.amount);
      return isSame && kept.bill.details.charge === bill.details.charge ? kept : this.#refuseAsConflict(bill);
    }
    encodeBody({ ...bill }); // it throws now for what could not be sent later
    if (kept && this.#members.hasLeft(cluster)) return new Kept(bill, cluster); // it will not be sent, so it must displace nothing
    if (kept) this.#giveUp([kept]); // it may be another cluster's charge, and must not stand for this one
    kept = new Kept(bill, cluster);
    kept.isCorrectable = isCorrectable;
    this.#kept.set(bill.id, kept);
    if (bill.hold !== "made") this.outage.owe(bill.account, bill.id, readAmount(bill.amount));
    this.#noteIfBusy();
    return kept;
  }

  /** Makes one try, and leaves further ones to the queue. With `mayBeWithdrawn`, the caller must `withdraw` or `confirm` the charge later. */
  send(kept: Kept, mayBeWithdrawn = false): Promise<Charge> {
    const sending = this.#send(kept, mayBeWithdrawn).finally(() => this.#firstTries.delete(sending));
    this.#firstTries.add(sending);
    return outlastRequest(sending);
  }

  /** Is like `send`, but throws for a wrong cost that the caller can correct, and for a pending charge that is on no disk. */
  async sendOrThrow(kept: Kept, mayBeWithdrawn = false): Promise<Charge> {
    const charge = await this.send(kept, mayBeWithdrawn);
    if (kept.isRejected) throw charge.error!;
    return throwIfUnsaved(charge);
  }

  /** Sends a pending charge no more, because its work has failed. A charge that has a file stays. */
  withdraw(id: string): void {
    const kept = this.#kept.get(id);
    if (!kept || kept.file) return;
    this.#remove(kept);
    kept.tries?.abort();
    warn(`The charge ${id} is sent no more, because its error has ended the work. If the work was delivered, pass its request to repeatCharge.`);
  }

  /** Reports a pending charge whose work was delivered, unless the charge is on a disk. */
  async confirm(kept: Kept): Promise<void> {
    if (!kept.file) await this.#reportUnsaved(kept);
  }

  /** Voids the hold of work that costs 0. The bill is not kept, so that another try of the work can charge. */
  async release(bill: Bill): Promise<Charge> {
    try {
      const booked = await this.outage.ask(() => book(this.routes, this.cluster, bill));
      if (!booked) throw silence(bill);
      return bookedOutcome(bill, booked);
    } catch (error) {
      if (!(error instanceof BallastError)) throw error;
      warn(`The hold ${bill.id} could not be voided. If it is open, it will expire: ${String(error)}`);
      return outcome(bill, { error });
    }
  }

  async #defer(kept: Kept): Promise<void> {
    if (!this.#isKept(kept) || kept.isDeferred) return;
    await this.#save(kept);
    kept.isDeferred = true;
    if (!kept.file) kept.tries = new AbortController();
    const { amount, account, id, error, refundOf } = kept.charge;
    const what = refundOf ? "The refund" : `Ballast could not charge ${amount} to ${account} yet. The charge`;
    if (kept.file) warn(`${what} ${id} is kept, and sent again: ${String(error)}`);
    this.#wake();
  }

  /** Charges open meters, voids unanswered holds, makes a last try, and logs what is left only in memory. */
  async close(): Promise<void> {
    const finishAll = () => Promise.all([...this.beforeClose].map((finish) => finish()));
    await finishAll();
    await finishAll(); // a meter's step that had no answer is voided only now
    await Promise.allSettled(this.#firstTries);
    this.#sender?.closing.abort();
    runtime.clearTimer(this.#nextScan);
    await this.#sender?.done;
  }

  #noteIfBusy(): void {
    if (this.#kept.size > 0) Queue.#watchExit(this);
    else Queue.#busy.delete(this);
  }

  static #watchExit(queue: Queue): void {
    Queue.#busy.add(queue);
    if (Queue.#watchesExit) return;
    Queue.#watchesExit = true;
    runtime.watchExit(
      () => Queue.#busy.forEach((busy) => void busy.close()),
      // Node emits no more warnings at this point.
      () => Queue.#busy.forEach((busy) => busy.#giveUp([...busy.#kept.values()], console.error)),
    );
  }

  /**
   * A pending charge without a file is reported at once, because its caller may have gone, or may
   * discard the error. If its work may still fail, it is only logged, because a service repeats what is reported.
   */
  async #send(kept: Kept, mayBeWithdrawn: boolean): Promise<Charge> {
    if (kept.isPending) {
      if (this.#directory && !expectsRejection(kept)) await this.#save(kept); // in a stall, another process would book the file
      await this.outage.ask(() => this.#try(kept), undefined, showsOutage(kept)).catch(() => {}); // the charge has the error
      kept.isCorrectable = false;
      if (runtime.setImmediate) await this.#defer(kept);
      else this.#remove(kept); // outside Node, timers end with their request, so nothing would send it again
    }
    if (!kept.charge.pending || kept.file) return kept.charge;
    const charge = this.#unsaved(kept);
    this.#logUnsaved(kept, warn);
    if (!mayBeWithdrawn) await this.#reportUnsaved(kept);
    return charge;
  }

  /** Returns the outcome of a pending charge that has no file. */
  #unsaved({ bill, charge, cluster }: Kept): Charge {
    const [kind, store] = charge.refundOf ? ["refund", "Store"] : ["charge", "If you deliver the work, store"];
    const inHold = charge.hold ? "If this error leaves the function of ballast.hold, the client sends the charge no more. " : "";
    const fate = this.#members.hasLeft(cluster) ? "Its cluster is gone, so the client sends it no more. " : inHold;
    const detail =
      `The ${kind} ${bill.id} has no answer, and is on no disk. ${fate}${store} the request for repeatCharge, and never give it a new id. ` +
      `Set BALLAST_CHARGES_DIR to keep such requests. The last try ended with: ${charge.error?.code}.`;
    const error = new PendingChargeError({ code: "outcome_unknown", detail, operation: bill.id }, charge.request!, { cause: charge.error });
    return { ...charge, uncharged: costOf(bill), error };
  }

  #logUnsaved(kept: Kept, log: typeof warn): void {
    if (!kept.isLogged) log(this.#unsaved(kept).error!.message);
    kept.isLogged = true;
  }

  async #reportUnsaved(kept: Kept, log = warn): Promise<void> {
    if (kept.isReported) return;
    kept.isReported = true;
    this.#logUnsaved(kept, log);
    await this.#report(this.#unsaved(kept), log);
  }

  #refuseAsConflict(bill: Bill): Kept {
    const detail = `Another charge with the id ${bill.id} is pending. Give each piece of work its own id.`;
    const refused = new Kept(bill, this.cluster);
    refused.charge = outcome(bill, { uncharged: costOf(bill), error: new ConflictError({ code: "conflict", detail, operation: bill.id }) });
    void this.#report(refused.charge);
    return refused;
  }

  #isKept(kept: Kept): boolean {
    return this.#kept.get(kept.bill.id) === kept;
  }

  /** Returns false if another try was faster. */
  #remove(kept: Kept): boolean {
    if (!this.#isKept(kept)) return false;
    this.#kept.delete(kept.bill.id);
    this.outage.release(kept.bill.account, kept.bill.id);
    this.#noteIfBusy();
    return true;
  }

  /** Throws if the charge stays pending. */
  async #try(kept: Kept): Promise<void> {
    const charge = await this.#book(kept);
    if (!charge) return void this.#remove(kept); // another cluster's file stays as it is
    if (kept.isPending) kept.charge = charge;
    if (charge.pending) await this.#nameCluster(kept);
    if (charge.pending && this.#members.hasLeft(kept.cluster)) return this.#leaveBehind(kept);
    if (showsOutage(kept)) this.outage.note(isOutage(charge.error));
    if (charge.pending) throw charge.error!;
    if (!this.#remove(kept)) return;
    const loss = charge.error && !kept.isRejected ? charge : undefined;
    const isFirst = this.#directory && (await this.#directory.settle(kept.bill, kept.cluster, loss, kept.file).catch(warnOfDisk));
    if (!loss || isFirst === false) return;
    const reported = this.#report(charge);
    if (isFunction()) await reported; // nothing may run after its response
  }

  #leaveBehind(kept: Kept): void {
    if (kept.file && this.#isKept(kept)) warn(`The charge ${kept.bill.id} belongs to a cluster that the client has left, and stays in ${kept.file}.`);
    if (kept.isDeferred) this.#giveUp([kept]);
    else this.#remove(kept); // its caller still waits, and reports it
  }

  /** Returns nothing if the bill turns out to be from another cluster's file. */
  async #book(kept: Kept): Promise<Charge | undefined> {
    const { bill, cluster, origin, tries } = kept;
    const routes = tries ? new Routes(this.#transport.within(cluster, tries.signal)) : this.routesIn(cluster);
    try {
      if (origin?.cluster !== undefined && !cluster.isReached) await routes.getClock();
      if (origin && !this.#directory!.owner.owns(origin, cluster)) return void this.#directory!.owner.warnOfForeign(origin, kept.file!);
      if (bill.hold === "refund") {
        kept.wait ??= new RefundWait();
        return await kept.wait.send(routes, bill, Date.now() - kept.since, this.#kept.has(bill.details.charge ?? ""));
      }
      const booked = await book(routes, cluster, bill).catch((error: unknown) => {
        if (!isWrongCost(error)) throw error;
        kept.isRejected ||= canBeCorrected(kept);
        if (kept.isRejected) throw costToCorrect(bill, error);
        return bookWholeUnits(routes, cluster, bill, error);
      });
      if (readAmount(booked.applied.amount) > 0n) kept.applied = booked.applied;
      return bookedOutcome(bill, booked);
    } catch (thrown) {
      const error = thrown instanceof BallastError ? thrown : new BallastError({ code: "internal", detail: String(thrown) }); // of a hook
      const isFinal = [RefusedError, InvalidRequestError, NotFoundError].some((kind) => error instanceof kind);
      if (!isFinal) return outcome(bill, { pending: true, error: asPending(error) });
      kept.isRejected ||= bill.hold === "refund" && isWrongCost(error) && canBeCorrected(kept);
      if (bill.hold === "made" && !kept.isRejected) await routes.voidHold(bill.id, bill.details).catch(() => {}); // it has ended, or will expire
      return outcome(bill, { uncharged: costOf(bill), error });
    }
  }

  async #report(charge: Charge, log = warn): Promise<void> {
    this.#uncharged++;
    if (!charge.pending) log(describeLoss(charge));
    try {
      await this.#onUncharged?.(charge);
    } catch (error) {
      log(`onUncharged failed for the charge ${charge.id}: ${String(error)}`);
    }
  }

  #giveUp(all: Kept[], log = warn): void {
    for (const kept of all) {
      if (!this.#remove(kept) || kept.file) continue;
      void this.#reportUnsaved(kept, log);
      log(describeLoss({ ...kept.charge, uncharged: costOf(kept.bill) }));
    }
  }

  async #save(kept: Kept): Promise<void> {
    if (kept.file) return;
    kept.lacksClusterId = kept.cluster.id === undefined;
    kept.file ??= await this.#directory?.save(kept.bill, kept.cluster).catch(warnOfDisk);
  }

  /** A file with only addresses would go to any cluster that takes these addresses. */
  async #nameCluster(kept: Kept): Promise<void> {
    if (!kept.file || !kept.lacksClusterId || kept.cluster.id === undefined || !this.#isKept(kept)) return;
    kept.lacksClusterId = false;
    kept.file = (await this.#directory!.nameCluster(kept.bill, kept.cluster, kept.file).catch(warnOfDisk)) ?? kept.file;
  }

  #wake(): void {
    if (this.#sender) return;
    runtime.clearTimer(this.#nextScan);
    const closing = new AbortController();
    this.#sender = { closing, done: runtime.inBackground(() => this.#keepSending(closing.signal)) };
  }

  /** Only pending charges keep a queue alive. The wait for the directory's next scan does not. */
  static #wakeLater(reference: WeakRef<Queue>): Timer {
    const wake = () => {
      const queue = reference.deref();
      if (queue) queue.#wake();
    };
    return unref(runtime.setTimeout(wake, adoptAfterMs));
  }

  #deferred(): Kept[] {
    return [...this.#kept.values()].filter(({ isDeferred }) => isDeferred);
  }

  async #keepSending(closing: AbortSignal): Promise<void> {
    let nextScan = 0;
    let round = Promise.resolve();
    do {
      if (runtime.now() >= nextScan) {
        await this.#adopt();
        nextScan = runtime.now() + adoptAfterMs;
      }
      if (this.#deferred().length === 0) break;
      await sleep(pauseMs, { signal: closing, ref: false });
      if (closing.aborted) break;
      round = this.#sendDeferred(false);
      await new Promise((resolve) => {
        closing.onabort = resolve;
        void round.then(resolve);
      });
    } while (!closing.aborted && this.#deferred().length > 0);
    // A round that is under way cannot be the last: it may have failed before the cluster came back.
    if (closing.aborted) await Promise.all([round, this.#sendDeferred(true)]);
    this.#sender = undefined;
    this.#giveUp(this.#deferred());
    if (this.#directory && !closing.aborted) this.#nextScan = Queue.#wakeLater(new WeakRef(this));
  }

  async #adopt(): Promise<void> {
    const found = await this.#directory?.leftOver([...this.#kept.keys()], this.#maxPending - this.#kept.size).catch(warnOfDisk);
    for (const { bill, ...fromFile } of found ?? []) {
      if (!this.#kept.has(bill.id)) Object.assign(this.keep(bill), fromFile, { isDeferred: true });
    }
  }

  /** Begins with one charge, and stops if the cluster is away. Chance picks it, so that none blocks the rest. */
  async #sendDeferred(isLast: boolean): Promise<void> {
    const sendsAll = isLast || this.outage.isOn; // any try can show the end of an outage
    for (const tried = new Set<Kept>(); ; ) {
      const due = this.#deferred().filter((kept) => !tried.has(kept) && (sendsAll || kept.wait?.isDue !== false));
      const untried = new Set<string | undefined>(due.map(({ bill }) => bill.id));
      const ready = due.filter(({ charge }) => !untried.has(charge.refundOf)); // a refund goes after its charge
      const rest = ready.length > 0 ? ready : due;
      const firsts = rest.some(showsOutage) ? rest.filter(showsOutage) : rest;
      const some = tried.size > 0 ? rest.slice(0, atOnce) : firsts.splice(Math.floor(Math.random() * firsts.length), 1);
      for (const kept of some) tried.add(kept);
      await Promise.allSettled(some.map((kept) => this.#try(kept)));
      if (some.every((kept) => this.#isKept(kept) && isOutage(kept.charge.error))) return;
    }
  }
}

/** Once a file is old enough, another process may take it, and book the whole units of a wrong cost. */
function canBeCorrected({ isCorrectable, file, since }: Kept): boolean {
  return isCorrectable && (file === undefined || Date.now() - since < adoptAfterMs - pauseMs);
}

/** Reports whether the caller will have to correct the cost, because the ledger is known to be too coarse. */
function expectsRejection({ isCorrectable, bill, cluster }: Kept): boolean {
  const scale = cluster.scaleOf(bill.account);
  if (scale === undefined || bill.rounding || !isCorrectable) return false;
  return readAmount(round(bill.amount, scale, "down")) !== readAmount(bill.amount);
}

function describeLoss(charge: Charge): string {
  // A refusal's words advise another attempt, which would book a second time what the debt limit has covered.
  const reason = charge.error instanceof RefusedError ? charge.error.code : String(charge.error);
  if (charge.refundOf) return `Ballast has given up the refund ${charge.id} of the charge ${charge.refundOf}: ${reason}`;
  const booked = readAmount(charge.amount) - readAmount(charge.uncharged);
  const part = booked > 0n ? ` (${writeAmount(booked, placesOf(charge.uncharged))} of ${charge.amount} was charged)` : "";
  const loss = `Ballast could not charge ${charge.uncharged} to ${charge.account}, and has given up the charge ${charge.id}`;
  if (!(charge.error instanceof InsufficientFundsError)) return `${loss}: ${reason}${part}`;
  return `${loss}: ${reason}${part}. The debt limit does not cover this cost. A charge is booked in full if no limit is stated.`;
}

function warnOfDisk(error: unknown): undefined {
  warn(`The directory for charges failed, so a crash can lose charges. Check its disk: ${String(error)}`);
}
