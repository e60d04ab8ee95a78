// Packs concurrent changes into batches.
//
// A request costs both sides far more than a change in it. But a single caller must not wait for a
// batch to fill. So changes wait in a queue, and only a few requests are in flight. While these are
// on their way, new changes collect: batches grow with the load, and no timer is needed. Behind a
// load balancer, a request that a probe has overtaken may be stuck, and so does not count as in flight.
//
// Outside Node, a request may end with all that it has begun, as in Cloudflare Workers. So there a
// batch has only the changes of one turn, which belong to one request, and waits for no other batch.
//
// A change counts as sent from the moment it is packed. If its time ends before that, it is never
// sent. The batcher does not retry: see Call.
import { isFragile } from "./encode.js";
import type { Applied, BatchAnswer } from "./generated/types.js";
import { type Members, problemOf, type Reply, type Request } from "./members.js";
import type { Try } from "./retry.js";
import { runtime } from "./runtime.js";

/** The limits of POST /v1/batch are 1,000 changes and 1 MiB. A character has up to three bytes. */
const maxChanges = 1000;
const maxCharacters = 256 * 1024;
/** So many requests may be in flight, and up to maxInFlight if the further ones are full. */
const usualInFlight = 2;
const maxInFlight = 8;
/** A smaller queue is not worth two requests. */
const smallestSplit = 64;
/** A member of release 0.2.0 gets this many single requests for a batch, and is asked again later. */
const maxSingles = 32;
const askAgainMs = 60_000;

interface Waiting {
  request: Request;
  /** The request as an element of a batch. */
  json: string;
  thisTry: Try;
  state: "queued" | "sent" | "expired";
  settle: (reply: Reply) => void;
  signal: AbortSignal | undefined;
}

export class Batcher {
  readonly #members: Members;
  /** Until when a member counts as one without batches. */
  readonly #singlesUntil = new Map<string, number>();
  #queue: Waiting[] = [];
  #scheduled = false;
  #requestsInFlight = 0;
  #changesInFlight = 0;

  constructor(members: Members) {
    this.#members = members;
  }

  /** Makes one try, which ends within its `leftMs`. After `signal`, it is not sent. */
  send(request: Request, thisTry: Try, signal?: AbortSignal): Promise<Reply> {
    return new Promise((resolve) => {
      const { path, key, attempt = 1, body } = request;
      const json = `{"path":"${path}","key":${JSON.stringify(key)},${attempt > 1 ? `"attempt":"${attempt}",` : ""}"body":${body}}`;
      const timeout = runtime.setTimeout(() => {
        resolve({ error: new Error("no answer in time"), sent: waiting.state === "sent" });
        waiting.state = "expired";
      }, thisTry.leftMs);
      const settle = (reply: Reply) => {
        runtime.clearTimer(timeout);
        resolve(reply);
      };
      const waiting: Waiting = { request, json, thisTry, state: "queued", settle, signal };
      if (thisTry.alone) {
        waiting.state = "sent";
        void this.#send([waiting]);
      } else {
        this.#queue.push(waiting);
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
      while (this.#isDue()) void this.#send(this.#pack(this.#takesBatches() ? this.#batchSize() : maxSingles));
    });
  }

  #isDue(): boolean {
    const queued = this.#queue.length;
    if (!runtime.setImmediate) return queued > 0;
    if (queued === 0 || this.#requestsInFlight >= maxInFlight) return false;
    return this.#requestsInFlight < usualInFlight || queued >= maxChanges;
  }

  #takesBatches(): boolean {
    return runtime.now() >= (this.#singlesUntil.get(this.#members.current) ?? 0);
  }

  async #send(changes: Waiting[]): Promise<void> {
    this.#requestsInFlight++;
    this.#changesInFlight += changes.length;
    let isInFlight = true;
    const release = () => {
      if (isInFlight) {
        this.#requestsInFlight--;
        this.#changesInFlight -= changes.length;
      }
      isInFlight = false;
      this.#schedule();
    };
    const needsBatch = changes.length > 1 || changes.some(({ request }) => isFragile(request.path)); // its paths are in the body
    await (this.#takesBatches() && needsBatch ? this.#sendBatch(changes, release) : this.#sendSingly(changes, release));
    release();
  }

  /** Takes half of all changes, so that the cluster works on one half while we read the other. */
  #batchSize(): number {
    const half = Math.ceil((this.#queue.length + this.#changesInFlight) / usualInFlight);
    return Math.min(Math.max(half, smallestSplit), maxChanges);
  }

  #pack(most: number): Waiting[] {
    const changes: Waiting[] = [];
    let [taken, characters] = [0, 0];
    for (const waiting of this.#queue) {
      if (waiting.signal?.aborted) {
        waiting.settle({ error: new Error("given up"), sent: false });
      } else if (waiting.state === "queued") {
        characters += waiting.json.length + 1;
        if (changes.length === most || (changes.length > 0 && characters > maxCharacters)) break;
        waiting.state = "sent";
        changes.push(waiting);
      }
      taken++;
    }
    this.#queue = this.#queue.slice(taken);
    return changes;
  }

  async #sendSingly(changes: Waiting[], onOvertaken: () => void): Promise<void> {
    const send = ({ request, thisTry, settle }: Waiting) => this.#members.send(request, { ...thisTry, onOvertaken }, readApplied).then(settle);
    await Promise.all(changes.map(send));
  }

  async #sendBatch(changes: Waiting[], onOvertaken: () => void): Promise<void> {
    const body = `{"requests":[${changes.map(({ json }) => json).join(",")}]}`;
    const waitMs = Math.max(...changes.map(({ thisTry }) => thisTry.waitMs));
    const resends = Math.max(...changes.map(({ thisTry }) => thisTry.resends));
    const read = (response: Response) => readAnswers(response, changes.length);
    const reply = await this.#members.send({ path: "/v1/batch", body }, { waitMs, resends, onOvertaken }, read);
    if (reply.status === 200) {
      const { member } = reply;
      const answers = reply.body as BatchAnswer["answers"];
      answers.forEach(({ status, replayed, body }, i) => changes[i]!.settle({ member, status, replayed, body }));
    } else if (reply.status === 404 && problemOf(reply).code === "no_such_path") {
      this.#singlesUntil.set(reply.member, runtime.now() + askAgainMs);
      const waiting = changes.filter(({ state }) => state === "sent");
      for (const change of waiting) change.state = "queued";
      this.#queue = [...waiting, ...this.#queue];
    } else {
      for (const { settle } of changes) settle(reply);
    }
  }
}

async function readApplied(response: Response): Promise<Applied> {
  const applied = (await response.json()) as Applied;
  if (typeof applied.operation !== "string") throw new Error("the answer is not Ballast's");
  return applied;
}

async function readAnswers(response: Response, count: number): Promise<BatchAnswer["answers"]> {
  const { answers } = (await response.json()) as Partial<BatchAnswer>;
  if (answers?.length !== count) throw new Error("the answer is not Ballast's");
  return answers;
}
