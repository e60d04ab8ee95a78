// The five ways in which the generated methods reach the cluster.
import { Batcher } from "./batcher.js";
import type { Cluster } from "./cluster.js";
import { checkId, checkPath, encodeBody, encodeQuery, type Fields, isFragile, newId, withIdInQuery } from "./encode.js";
import { watch } from "./feed.js";
import type { Preview, WatchAnswer } from "./generated/types.js";
import { HoldOrder, type Holds, holdsOfGroup } from "./hold-order.js";
import { type Answer, type Members, problemOf, type Reply, type Request } from "./members.js";
import { Call, isRememberedRefusal, shedError, type Try } from "./retry.js";
import { sleep } from "./runtime.js";
import { Slots } from "./slots.js";

/** The options of every change. */
export interface ChangeOptions {
  /**
   * Names the change, which takes effect once however often you call with this id. Use something
   * that your own records have, such as an invoice number. Default: a new UUIDv7.
   */
  id?: string;
  /** If the change with this id was refused before, make a new attempt. */
  retry_refused?: boolean;
}

/** The key of an option that only the library gives: a signal after which an operation is sent no more. */
export const giveUp = Symbol();

/** The key of another such option: make a new attempt only if all earlier attempts were too early. */
export const retryEarly = Symbol();

export interface OwnOptions {
  [giveUp]?: AbortSignal;
  [retryEarly]?: true;
}

/** The earlier refusals that lead to a new attempt: all, none, or only `too_early`. */
type Retry = boolean | "early";

export interface Abortable {
  /** Ends the iteration, without an error. */
  signal?: AbortSignal;
}

/** What `aroundCall` is told about a call. */
export interface CallInfo {
  /** The method, such as "debit" or "getAccount". */
  name: string;
  /** The id of the change, if it has one. */
  id?: string;
  /** The account that the call names. Of a transfer, the debited one. */
  account?: string;
}

/** Runs around a call with all its retries. It must call `next`, and cannot change the call's result. */
export type AroundCall = (call: CallInfo, next: () => Promise<unknown>) => Promise<unknown>;

/** The kinds of changes that finish work, or keep its hold. */
const finishing = ["createCharge", "captureHold", "voidHold", "extendHold"];

/** What a client's calls wait in. */
class Lines {
  /** Each kind has its own batches: a cluster that is low on memory delays holds, but not debits. */
  readonly batchers = new Map<string, Batcher>();
  readonly slots = new Slots();
  readonly holds = new HoldOrder();
}

export class Transport {
  readonly #members: Members;
  readonly #timeoutMs: number;
  readonly #aroundCall: AroundCall | undefined;
  readonly #billsLater: boolean;
  #lines = new Lines();
  #cluster: Cluster | undefined;
  #signal: AbortSignal | undefined;
  #nextTurn: Promise<void> | undefined;

  constructor(members: Members, timeoutMs: number, aroundCall?: AroundCall, billsLater = false) {
    this.#members = members;
    this.#timeoutMs = timeoutMs;
    this.#aroundCall = aroundCall;
    this.#billsLater = billsLater;
  }

  /** Returns a transport whose calls go to no other cluster. After `signal`, its operations are sent no more. */
  within(cluster: Cluster, signal?: AbortSignal): Transport {
    const bound = new Transport(this.#members, this.#timeoutMs, this.#aroundCall, this.#billsLater);
    [bound.#lines, bound.#cluster, bound.#signal] = [this.#lines, cluster, signal];
    return bound;
  }

  #newCall(change?: { id?: string; job?: string }): Call {
    return new Call(this.#members, this.#timeoutMs, change, this.#cluster);
  }

  async read<T>(about: CallInfo, path: string, fields: Fields): Promise<T> {
    const call = this.#newCall();
    const isReport = /\/ledgers\/[^/]+\/(report|revenue)$/.test(path);
    const request = { path: checkPath(path + encodeQuery(fields)) };
    return this.#around(about, () => this.#send(isReport ? call.patiently() : call, request));
  }

  /** Makes a change that is safe to repeat without an id. */
  async post<T>(about: CallInfo, path: string, fields: Fields): Promise<T> {
    const request = { path: checkPath(path), body: encodeBody(fields) };
    return this.#around(about, () => this.#send(this.#newCall({}), request));
  }

  /** Makes a change with an id. If it is an operation, it shares requests with those of its `kind`. */
  async change<T>(about: CallInfo, path: string, options: ChangeOptions & Fields & OwnOptions, kind?: string): Promise<T> {
    const { id: given, retry_refused, [giveUp]: signal = this.#signal, [retryEarly]: early, ...fields } = options;
    const id = (about.id = given === undefined ? newId() : checkId(given));
    const request: Request = { path: checkPath(path), key: id, body: encodeBody(fields) };
    if (kind !== undefined && !this.#admits(kind)) return this.#around(about, () => this.#turnAway(id));
    const call = this.#newCall({ id, job: path === "/v1/charges" ? jobOption(id, fields) : undefined });
    if (kind === undefined) return this.#around(about, () => this.#send(call, request));
    const send = () => this.#sendBatched<T>(call, request, kind, early ? "early" : retry_refused, signal);
    const holds = holdsOf(kind, id, path, fields);
    return this.#around(about, holds ? () => this.#lines.holds.run(holds, send, signal) : send);
  }

  /** Asks what a change would do. Like a read, it never has an unknown outcome. */
  async preview(about: CallInfo, path: string, options: ChangeOptions & Fields): Promise<Preview> {
    const { id, retry_refused, ...fields } = options;
    if (id !== undefined) about.id = checkId(id);
    const request: Request = { path, key: id, body: encodeBody(fields) };
    const call = this.#newCall();
    return this.#around(about, () => attempt<Preview>(call, request, (next, thisTry) => this.#sendInSlot(next, thisTry), retry_refused));
  }

  #around<T>(about: CallInfo, run: () => Promise<T>): Promise<T> {
    if (!this.#aroundCall) return run();
    let running: Promise<T> | undefined;
    const next = () => (running ??= run());
    return Promise.resolve(this.#aroundCall(about, next)).then(next); // a hook that swallows an error must not make the call look done
  }

  /** A client that bills later admits every change, because an early failure would begin an outage. */
  #admits(kind: string): boolean {
    return this.#billsLater || finishing.includes(kind) || this.#batcherFor(kind).admit();
  }

  /** Fails in a later turn, so that callers that call again at once cannot block the event loop. */
  #turnAway(id: string): Promise<never> {
    const turn = (this.#nextTurn ??= sleep(0).then(() => (this.#nextTurn = undefined)));
    return new Promise((_, reject) => void turn.then(() => reject(shedError(id))));
  }

  #sendBatched<T>(call: Call, request: Request, kind: string, retryRefused: Retry = false, signal?: AbortSignal): Promise<T> {
    const batcher = this.#batcherFor(kind);
    return attempt(call, request, (next, thisTry) => batcher.send(next, thisTry, signal), retryRefused, signal);
  }

  watch(path: string, { signal, ...fields }: Abortable & Fields): AsyncGenerator<WatchAnswer, void> {
    return watch(this.#members, this.#timeoutMs, path, fields, signal);
  }

  async #send<T>(call: Call, request: Request): Promise<T> {
    return bodyOf(call, await call.run((thisTry) => this.#sendInSlot(request, thisTry)));
  }

  #sendInSlot(request: Request, thisTry: Try): Promise<Reply> {
    return this.#lines.slots.send(thisTry, (admitted) => this.#sendSingly(request, admitted));
  }

  #sendSingly(request: Request, thisTry: Try): Promise<Reply> {
    if (request.body === undefined && isFragile(request.path)) return this.#members.send({ path: withIdInQuery(request.path) }, thisTry);
    // Only its own answer names the leased top-ups, so a lease is not resent early.
    return this.#members.send(request, request.path === "/v1/top-ups/lease" ? { ...thisTry, resends: Infinity } : thisTry);
  }

  #batcherFor(kind: string): Batcher {
    let batcher = this.#lines.batchers.get(kind);
    if (!batcher) {
      const givesWay = () => !finishing.includes(kind) && finishing.some((other) => this.#lines.batchers.get(other)?.isBehind);
      this.#lines.batchers.set(kind, (batcher = new Batcher(this.#members, givesWay)));
    }
    return batcher;
  }
}

type Send = (request: Request, thisTry: Try) => Promise<Reply>;

function holdsOf(kind: string, id: string, path: string, fields: Fields): Holds | undefined {
  if (kind === "submitGroup") return holdsOfGroup(id, fields);
  if (kind === "createHold") return { created: [id], changed: [] };
  return finishing.includes(kind) ? { created: [], changed: [holdOf(path, fields)] } : undefined;
}

/** Returns the hold that a charge names in its body, or another change in its path, /v1/holds/{hold}/... */
function holdOf(path: string, { hold }: Fields): string {
  return typeof hold === "string" ? hold : decodeURIComponent(path.split("/")[3] ?? "");
}

/** Returns the option that names a charge's job, as source text. */
function jobOption(id: string, { hold }: Fields): string {
  return hold ? `hold: ${JSON.stringify(hold)}` : `id: ${JSON.stringify(id)}`;
}

/** Sends a request. With `retryRefused`, it makes a new attempt if the answer is an earlier refusal. */
async function attempt<T>(call: Call, request: Request, send: Send, retryRefused: Retry = false, signal?: AbortSignal): Promise<T> {
  let answer = await call.run((thisTry) => send(request, thisTry), signal);
  const nextAttempt = () => {
    // With "next" in place of the number, a late copy of the request would make yet another attempt.
    const next = { ...request, attempt: problemOf(answer).attempt! + 1 };
    return call.run((thisTry) => send(next, thisTry), signal);
  };
  const onlyEarly = retryRefused === "early";
  while (retryRefused && (onlyEarly || request.path === "/v1/charges") && isAboutTime(answer)) answer = await nextAttempt();
  if (retryRefused && !onlyEarly && isRememberedRefusal(answer)) answer = await nextAttempt();
  return bodyOf(call, answer);
}

/** Reports whether the time in a charge's id has blocked this attempt, but may not block the next attempt. */
function isAboutTime(answer: Answer): boolean {
  if (answer.status === 200) return false;
  const { code, attempt } = problemOf(answer);
  const isFirstTooOld = code === "too_old" && attempt === 1; // later attempts get the present time
  return isFirstTooOld || code === "superseded" || (code === "too_early" && answer.replayed);
}

function bodyOf<T>(call: Call, answer: Answer): T {
  if (answer.status !== 200) throw call.errorOf(answer);
  return answer.body as T;
}
