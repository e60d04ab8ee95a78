// The four ways in which the generated methods reach the cluster.
import { Batcher } from "./batcher.js";
import { checkId, checkPath, encodeBody, encodeQuery, type Fields, hasDotsAsId, isFragile, newId, withIdInQuery } from "./encode.js";
import { watch } from "./feed.js";
import type { WatchAnswer } from "./generated/types.js";
import { type Answer, type Members, problemOf, type Reply, type Request } from "./members.js";
import { Call } from "./retry.js";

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

export interface Abortable {
  /** Ends the iteration, without an error. */
  signal?: AbortSignal;
}

/** Another attempt cannot change these refusals. */
const final = new Set(["invalid", "conflict", "superseded", "too_old"]);

export class Transport {
  readonly #members: Members;
  readonly #timeoutMs: number;
  /** Each kind has its own batches: a cluster that is low on memory delays holds, but not debits. */
  readonly #batchers = new Map<string, Batcher>();

  constructor(members: Members, timeoutMs: number) {
    this.#members = members;
    this.#timeoutMs = timeoutMs;
  }

  async read<T>(path: string, fields: Fields): Promise<T> {
    const call = new Call(this.#members, this.#timeoutMs);
    const isReport = /\/ledgers\/[^/]+\/(report|revenue)$/.test(path);
    return this.#send(isReport ? call.patiently() : call, { path: checkPath(path + encodeQuery(fields)) });
  }

  /** Makes a change that is safe to repeat without an id. */
  async post<T>(path: string, fields: Fields): Promise<T> {
    return this.#send(new Call(this.#members, this.#timeoutMs, {}), { path: checkPath(path), body: encodeBody(fields) });
  }

  /** Makes a change with an id. If it is an operation, it shares requests with those of its `kind`. */
  async change<T>(path: string, { id: given, retry_refused, ...fields }: ChangeOptions & Fields, kind?: string): Promise<T> {
    const id = given === undefined ? newId() : checkId(given);
    const request: Request = { path: checkPath(path), key: id, body: encodeBody(fields) };
    const call = new Call(this.#members, this.#timeoutMs, { id });
    if (kind === undefined) return this.#send(call, request);

    const batcher = this.#batcherFor(kind);
    let answer = await call.run((waitMs, leftMs) => batcher.send(request, waitMs, leftMs));
    if (retry_refused && answer.status !== 200 && answer.replayed && !final.has(problemOf(answer).code)) {
      // With "next" in place of the number, a late copy of the request would make yet another attempt.
      const next = { ...request, attempt: problemOf(answer).attempt! + 1 };
      answer = await call.run((waitMs, leftMs) => batcher.send(next, waitMs, leftMs));
    }
    return bodyOf(call, answer);
  }

  watch(path: string, { signal, ...fields }: Abortable & Fields): AsyncGenerator<WatchAnswer, void> {
    return watch(this.#members, this.#timeoutMs, path, fields, signal);
  }

  async #send<T>(call: Call, request: Request): Promise<T> {
    return bodyOf(call, await call.run((waitMs) => this.#sendSingly(request, waitMs)));
  }

  async #sendSingly(request: Request, waitMs: number): Promise<Reply> {
    if (request.body === undefined && isFragile(request.path)) {
      const reply = await this.#members.send({ path: withIdInQuery(request.path) }, waitMs);
      const needsIdInPath = reply.status === 400 && problemOf(reply).field === "id"; // a member of release 0.3.0
      if (!needsIdInPath || hasDotsAsId(request.path)) return reply;
    }
    return this.#members.send(request, waitMs);
  }

  #batcherFor(kind: string): Batcher {
    let batcher = this.#batchers.get(kind);
    if (!batcher) this.#batchers.set(kind, (batcher = new Batcher(this.#members)));
    return batcher;
  }
}

function bodyOf<T>(call: Call, answer: Answer): T {
  if (answer.status !== 200) throw call.errorOf(answer);
  return answer.body as T;
}
