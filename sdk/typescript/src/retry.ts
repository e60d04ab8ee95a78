// Repeats a request until it is answered, and decides between refused, not done and unknown.
import { overloaded } from "./backlog.js";
import { type Cluster, clusterLeft } from "./cluster.js";
import * as errors from "./errors.js";
import { refusals } from "./generated/refusals.js";
import { type Answer, longestWaitMs, type Members, problemOf, type Reply, type SendOptions } from "./members.js";
import { runtime, sleep } from "./runtime.js";

const firstPauseMs = 20;
const longestPauseMs = 1000;
/** A member waits up to 3 seconds for a leader that hangs, and then finds the next one by itself. */
const firstWaitMs = 4000;

/** One try of a call. */
export interface Try extends SendOptions {
  /** The rest of the call's time. */
  leftMs: number;
  resends: number;
  /** The request must be sent in its caller's context, and so not with other changes. */
  alone: boolean;
}

/** One call, with all its tries. */
export class Call {
  readonly #members: Members;
  readonly #deadline: number;
  /** A later try would hardly be answered in time, and would only turn "not done" into "unknown". */
  readonly #lastTry: number;
  readonly #change: { id?: string; job?: string } | undefined;
  #waitMs: number;
  /** The only cluster to which the call may go. A call that was never in doubt, and belongs to no earlier work, has none. */
  #cluster: Cluster | undefined;
  /** The last refusal by a member of another cluster. */
  #strangersRefusal: Error | undefined;

  /** `change` is missing for a read, which never has an unknown outcome. Only a charge has `job`, the option that names it. */
  constructor(members: Members, timeoutMs: number, change?: { id?: string; job?: string }, cluster?: Cluster) {
    this.#members = members;
    this.#cluster = cluster;
    this.#deadline = runtime.now() + timeoutMs;
    this.#lastTry = this.#deadline - Math.min(timeoutMs / 8, longestPauseMs);
    this.#change = change;
    this.#waitMs = Math.min(timeoutMs / 4, firstWaitMs);
  }

  /** Lets one try take all the time. A report may take minutes, and another try would begin it again. */
  patiently(): this {
    this.#waitMs = Infinity;
    return this;
  }

  /**
   * Returns a success or a recorded refusal, and throws for all else.
   *
   * After a try that may have taken effect, only these two settle the call. Any other answer, such
   * as a 401, speaks only of its own try. A charge's invalid cost is the exception: an account's scale
   * is fixed, so no earlier try was booked either.
   */
  async run(send: (thisTry: Try) => Promise<Reply>, signal?: AbortSignal): Promise<Answer> {
    let inDoubt = false;
    let hasTimedOut = false;
    let resends = 0;
    let alone = false;
    let failure: Error | undefined;
    for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(2 * pauseMs, longestPauseMs)) {
      const leftMs = Math.max(Math.ceil(this.#deadline - runtime.now()), 1);
      const waitMs = Math.min(this.#waitMs + this.#members.lookupMs(hasTimedOut), leftMs);
      const { cluster } = this.#members;
      const reply = await send({ waitMs, leftMs, resends, alone, cluster: this.#cluster });
      if (reply.status === 200 || (reply.status !== undefined && problemOf(reply).attempt !== undefined)) return reply;

      signal?.throwIfAborted();
      inDoubt ||= this.#change !== undefined && mayHaveEffect(reply);
      if (inDoubt) this.#cluster ??= cluster;
      if (reply.status !== undefined) {
        failure = this.errorOf(reply);
        if (reply.stranger !== undefined) this.#strangersRefusal = failure;
        if (problemOf(reply).reason === "read_too_long") throw failure; // another try would take just as long
        if (this.#change?.job && isWrongCost(failure)) throw failure;
        if (!isTemporary(reply.status) || metBug(reply)) throw inDoubt ? this.#unknown(failure) : failure;
        this.#members.leave(reply.member);
      } else if (reply.error === clusterLeft) {
        const detail = clusterLeft.message;
        const error = new errors.UnavailableError({ code: "unavailable", detail, operation: this.#change?.id }, { cause: clusterLeft });
        throw inDoubt ? outcomeInOldCluster(error) : error;
      } else if (reply.prerendering) {
        if (alone || !this.#change) throw inDoubt ? this.#unknown(reply.error) : reply.error;
        alone = true; // its batch may have been sent from another caller's page
        continue;
      } else {
        if (!(failure instanceof errors.BallastError)) failure = reply.error; // a member's own words say more
        if (reply.timedOut) this.#waitMs = Math.min(2 * this.#waitMs, longestWaitMs);
        hasTimedOut ||= reply.timedOut === true;
        if (reply.abandoned && ++resends === 1 && runtime.now() < this.#deadline) continue;
      }

      const jittered = pauseMs * (0.5 + Math.random() / 2);
      if (runtime.now() + jittered >= this.#lastTry) throw inDoubt ? this.#unknown(failure) : this.#unavailable(failure);
      await sleep(jittered, { signal });
      signal?.throwIfAborted();
    }
  }

  /** Returns the error for an answer that is not a success. */
  errorOf(answer: Answer): errors.BallastError {
    const problem = problemOf(answer);
    const isRefusal = problem.attempt !== undefined && problem.code !== "invalid";
    const OfStatus = metBug(answer) ? undefined : byStatus[answer.status];
    const Class = refusals.get(problem.code) ?? (isRefusal ? errors.RefusedError : (OfStatus ?? errors.NotDoneError));
    const job = this.#change?.job;
    const retry = job
      ? `send the same charge with createCharge(..., { ${job}, retry_refused: true })`
      : "call again with the same id and retry_refused";
    let detail = problem.detail
      .replace(/repeat the request with Idempotency-Attempt: \d+/, () => retry)
      .replaceAll("Idempotency-Key", "id");
    if (isRememberedRefusal(answer)) detail += " This is the earlier answer to this id.";
    if (isRememberedRefusal(answer) && !job && !detail.includes("retry_refused")) {
      detail += " To try again, call with the same id and retry_refused.";
    }
    return new Class({ ...problem, detail, operation: this.#change?.id });
  }

  #unknown(cause: Error): errors.UnknownOutcomeError {
    return unknownOutcome(this.#change?.id, cause, this.#strangersRefusal?.message);
  }

  #unavailable(cause: Error): errors.UnavailableError {
    if (cause === overloaded) return shedError(this.#change?.id);
    const code = cause instanceof errors.UnavailableError ? cause.code : "unavailable";
    const earlier = this.#strangersRefusal && this.#strangersRefusal !== cause ? ` ${this.#strangersRefusal.message}` : "";
    const detail = `Not done: no member could do it in time.${earlier} The last try: ${cause.message}`;
    return new errors.UnavailableError({ code, detail, operation: this.#change?.id }, { cause });
  }
}

/** Returns the error for a shed call. It has no stack trace, which would take the CPU from the calls that can be served. */
export function shedError(id: string | undefined): errors.UnavailableError {
  const limit: unknown = Reflect.get(Error, "stackTraceLimit");
  Reflect.set(Error, "stackTraceLimit", 0); // unlike an assignment, it does not throw if Error is frozen
  const error = new errors.UnavailableError({ code: "unavailable", detail: overloaded.message, operation: id });
  Reflect.set(Error, "stackTraceLimit", limit);
  return error;
}

/** Reports whether the ledger cannot count a cost. */
export function isWrongCost(error: unknown): error is errors.InvalidRequestError & { field: "amount" } {
  return error instanceof errors.InvalidRequestError && error.field === "amount";
}

/** Reports whether an answer repeats a refusal that a new attempt could change. */
export function isRememberedRefusal(answer: Answer): boolean {
  return answer.status !== 200 && answer.replayed && !["invalid", "conflict", "superseded", "too_old"].includes(problemOf(answer).code);
}

/** Returns the error for a call that may have taken effect, although its last try did not. */
export function unknownOutcome(id: string | undefined, cause: unknown, remark?: string): errors.UnknownOutcomeError {
  const detail = `It may have taken effect, or may yet. ${retryAdvice(id)}${remark ? ` ${remark}` : ""}`;
  return new errors.UnknownOutcomeError({ code: "outcome_unknown", detail, operation: id }, { cause });
}

function retryAdvice(id: string | undefined): string {
  return id === undefined ? "Call again." : `Call again with the same id, ${JSON.stringify(id)}: it takes effect once.`;
}

/** Returns the error of a charge that the queue repeats, so that the caller is not told to repeat it. */
export function asPending(error: errors.BallastError): errors.BallastError {
  if (!(error instanceof errors.UnknownOutcomeError)) return error;
  const detail = error.message.replace(retryAdvice(error.id), "It is pending, and takes effect at most once.");
  return new errors.UnknownOutcomeError({ code: error.code, detail, operation: error.id }, { cause: error.cause });
}

/** A repeat on this client would go to the new cluster, which does not know the id. */
function outcomeInOldCluster(cause: errors.UnavailableError): errors.UnknownOutcomeError {
  const detail = `It may have taken effect. ${cause.message} Look its id up in that cluster.`;
  return new errors.UnknownOutcomeError({ code: "outcome_unknown", detail, operation: cause.id }, { cause });
}

const byStatus: Record<number, typeof errors.BallastError> = {
  400: errors.InvalidRequestError,
  401: errors.AuthenticationError,
  403: errors.PermissionDeniedError,
  404: errors.NotFoundError,
  410: errors.HistoryExpiredError,
  413: errors.InvalidRequestError,
  429: errors.UnavailableError,
  500: errors.BallastError,
  503: errors.UnavailableError,
  504: errors.BallastError,
};

function isTemporary(status: number): boolean {
  return status === 429 || (status >= 500 && status !== 501);
}

/** Reports whether a request has met a bug, which another member has too. */
function metBug(answer: Answer): boolean {
  return problemOf(answer).reason === "panic";
}

function mayHaveEffect(reply: Reply): boolean {
  return reply.status === undefined ? reply.sent : reply.status >= 500 && reply.status !== 501 && reply.status !== 503;
}
