// Packs concurrent changes into batches.
//
// A request costs both sides far more than a change in it. But a single caller must not wait for a
// batch to fill. So changes wait in a queue, and only a few requests are in flight. While these are
// on their way, new changes collect: batches grow with the load, and no timer is needed. Behind a
// load balancer, a request that a probe has overtaken may be stuck, and so lets another one start.
//
// Outside Node, a request may end with all that it has begun, as in Cloudflare Workers. So there a
// batch has only the changes of one turn, which belong to one request, and waits for no other batch.
//
// A change counts as sent from the moment it is packed. If its time ends before that, it is never
// sent. The batcher does not retry: see Call.
import { Backlog, type Entry, overloaded, wasServed } from "./backlog.js";
import { clusterLeft } from "./cluster.js";
import { isFragile } from "./encode.js";
import type { Applied, BatchAnswer } from "./generated/types.js";
import type { HttpResponse } from "./http.js";
import { type Members, problemOf, type Reply, type Request, type SendOptions } from "./members.js";
import type { Try } from "./retry.js";
import { runtime, sleep } from "./runtime.js";
import { Window } from "./window.js";

/** The limits of POST /v1/batch are 1,000 changes and 1 MiB. A character has up to three bytes. */
const maxChanges = 1000;
const maxCharacters = 256 * 1024;
/** So many requests may be in flight, and up to maxInFlight if the further ones are full or the earlier ones overtaken. */
const usualInFlight = 2;
const maxInFlight = 8;
/** A smaller queue is not worth two requests. */
const smallestSplit = 64;
/** A busy member answers at once. Without a pause, it would get the whole backlog at once. */
const busyPauseMs = 250;
/** The usual length of an operation in a group. */
const operationCharacters = 50;

interface Waiting {
  request: Request;
  /** The request as an element of a batch. It is made late, because a shed change needs none. */
  json: string | undefined;
  thisTry: Try;
  /** Its place in the queue, until it is sent. */
  entry: Entry<Waiting> | undefined;
  reply: Reply | undefined;
  settle: (reply: Reply) => void;
  signal: AbortSignal | undefined;
}

export class Batcher {
  readonly #members: Members;
  readonly #givesWay: () => boolean;
  readonly #queue = new Backlog<Waiting>();
  readonly #window = new Window();
  #scheduled = false;
  #requestsInFlight = 0;
  #overtaken = 0;
  #changesInFlight = 0;
  #weightInFlight = 0;

  /** While `givesWay` is true, only one request is in flight. */
  constructor(members: Members, givesWay: () => boolean) {
    this.#members = members;
    this.#givesWay = givesWay;
  }

  /** More changes are waiting than may be in flight. */
  get isBehind(): boolean {
    return this.#queue.size > this.#window.size;
  }

  /** Reports whether the queue should take a new call. */
  admit(): boolean {
    return this.#queue.admit(this.#changesInFlight);
  }

  /** Makes one try, which ends within its `leftMs`. After `signal`, it is not sent. */
  send(request: Request, thisTry: Try, signal?: AbortSignal): Promise<Reply> {
    return new Promise((resolve) => {
      const timeout = runtime.setLimit(() => {
        if (waiting.entry) this.#queue.shed(waiting.entry);
        settle(waiting.entry ? { error: overloaded, sent: false } : { error: new Error("no answer in time"), sent: true });
      }, thisTry.leftMs);
      const settle = (reply: Reply) => {
        runtime.clearTimer(timeout);
        resolve((waiting.reply = reply));
      };
      const waiting: Waiting = { request, json: undefined, thisTry, entry: undefined, reply: undefined, settle, signal };
      if (thisTry.alone) {
        void this.#send([waiting]);
      } else {
        waiting.entry = this.#queue.add(waiting, thisTry.leftMs);
        this.#schedule();
      }
    });
  }

  /** Sends after this turn of the event loop, in which an answer may wake many more callers. */
  #schedule(): void {
    if (this.#scheduled || !this.#isDue()) return;
    this.#scheduled = true;
    (runtime.setImmediate ?? queueMicrotask)(() => {
      this.#scheduled = false;
      while (this.#isDue()) void this.#send(this.#pack(this.#batchSize()));
    });
  }

  #isDue(): boolean {
    const queued = this.#queue.size;
    if (!runtime.setImmediate) return queued > 0;
    const room = this.#window.size - this.#weightInFlight;
    if (queued === 0 || room <= 0 || this.#requestsInFlight >= maxInFlight) return false;
    const awaited = this.#requestsInFlight - this.#overtaken;
    if (awaited > 0 && this.#givesWay()) return false;
    return awaited < usualInFlight || Math.min(queued, room) >= maxChanges;
  }

  async #send(changes: Waiting[]): Promise<void> {
    if (changes.length === 0) return;
    const wasFirst = ++this.#requestsInFlight === 1;
    const weight = changes.reduce((sum, change) => sum + weightOf(change), 0);
    const inFlight = (this.#weightInFlight += weight);
    this.#changesInFlight += changes.length;
    let state: "awaited" | "overtaken" | "ended" = "awaited";
    const become = (next: typeof state) => {
      if (state === "ended") return;
      this.#overtaken += Number(next === "overtaken") - Number(state === "overtaken");
      state = next;
      this.#schedule();
    };
    const begun = runtime.now();
    const waitMs = Math.max(...changes.map(({ thisTry }) => thisTry.waitMs));
    const leastWaitMs = Math.min(this.#window.leastWaitMs, changes.at(-1)!.thisTry.leftMs);
    const options = { waitMs: Math.max(waitMs, leastWaitMs), onOvertaken: () => become("overtaken") };
    const needsBatch = changes.length > 1 || changes.some(({ request }) => isFragile(request.path)); // its paths are in the body
    await (needsBatch ? this.#sendBatch(changes, options) : this.#sendSingly(changes[0]!, options.onOvertaken));

    const served = changes.filter(({ reply }) => wasServed(reply?.status)).length;
    this.#queue.noteAnswers(served);
    if (2 * served > changes.length) this.#window.noteAnswer({ tookMs: runtime.now() - begun, waitMs, inFlight, wasFirst });
    else this.#window.noteFailure();
    if (this.#queue.size >= smallestSplit && changes.every(({ reply }) => isBusy(reply))) await sleep(busyPauseMs);
    this.#requestsInFlight--;
    this.#changesInFlight -= changes.length;
    this.#weightInFlight -= weight;
    become("ended");
  }

  /** Takes half of all changes, so that the cluster works on one half while we read the other. */
  #batchSize(): number {
    const half = Math.ceil((this.#queue.size + this.#changesInFlight) / usualInFlight);
    return Math.min(Math.max(half, smallestSplit), maxChanges);
  }

  #pack(most: number): Waiting[] {
    const mostWeight = runtime.setImmediate ? this.#window.size / usualInFlight : Infinity;
    const isAlone = this.#queue.size === 1; // it needs no JSON for a batch
    let [characters, weight] = [0, 0];
    const changes = this.#queue.take(this.#changesInFlight, (change, taken) => {
      if (!isAlone) characters += jsonOf(change).length + 1;
      weight += weightOf(change);
      return taken === 0 || (taken < most && weight <= mostWeight && characters <= maxCharacters);
    });
    for (const change of changes) {
      change.entry = undefined;
      if (change.signal?.aborted) change.settle({ error: new Error("given up"), sent: false });
      else if (this.#members.hasLeft(change.thisTry.cluster)) change.settle({ error: clusterLeft, sent: false });
    }
    return changes.filter(({ reply }) => !reply);
  }

  async #sendSingly({ request, thisTry, settle }: Waiting, onOvertaken: () => void): Promise<void> {
    const { waitMs, resends, cluster } = thisTry;
    settle(await this.#members.send(request, { waitMs, resends, cluster, onOvertaken }, readApplied));
  }

  async #sendBatch(changes: Waiting[], options: SendOptions): Promise<void> {
    const body = `{"requests":[${changes.map(jsonOf).join(",")}]}`;
    const resends = Math.max(...changes.map(({ thisTry }) => thisTry.resends));
    const read = (response: HttpResponse) => readAnswers(response, changes.length);
    const reply = await this.#members.send({ path: "/v1/batch", body }, { ...options, resends, cluster: changes[0]!.thisTry.cluster }, read);
    if (reply.status === 200) {
      const { member } = reply;
      const answers = reply.body as BatchAnswer["answers"];
      answers.forEach(({ status, replayed, body }, i) => changes[i]!.settle({ member, status, replayed, body }));
    } else {
      for (const { settle } of changes) settle(reply);
    }
  }
}

/** Returns roughly how many operations a change has, and so how much of the window it takes. */
function weightOf({ request: { path, body = "" } }: Waiting): number {
  return path === "/v1/groups" ? Math.ceil(body.length / operationCharacters) : 1;
}

function jsonOf(change: Waiting): string {
  const { path, key, attempt = 1, body } = change.request;
  return (change.json ??= `{"path":"${path}","key":${JSON.stringify(key)},${attempt > 1 ? `"attempt":"${attempt}",` : ""}"body":${body}}`);
}

function isBusy(reply: Reply | undefined): boolean {
  return reply?.status === 429 && problemOf(reply).code === "busy";
}

function readApplied({ text }: HttpResponse): Applied {
  const applied = JSON.parse(text) as Applied;
  if (typeof applied.operation !== "string") throw new Error("the answer is not Ballast's");
  return applied;
}

function readAnswers({ text }: HttpResponse, count: number): BatchAnswer["answers"] {
  const { answers } = JSON.parse(text) as Partial<BatchAnswer>;
  if (answers?.length !== count) throw new Error("the answer is not Ballast's");
  return answers;
}
