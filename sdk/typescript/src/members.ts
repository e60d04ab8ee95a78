// Sends one request to one member, and says what is known afterwards.
import { BalancerWatchdog } from "./balancer.js";
import { latin1, utf8 } from "./bytes.js";
import { endsPrerendering, noStore } from "./cache.js";
import { Fallbacks } from "./fallbacks.js";
import type { Problem } from "./generated/types.js";
import { runtime, type Token } from "./runtime.js";
import { isUnprotected } from "./token.js";
import { Latency, type Peers, SilenceError, type WaitOptions, Watchdog } from "./watchdog.js";
import { isWorker } from "./workers.js";

/** How one try ended: with Ballast's own answer, or without one. */
export type Reply = Answer | NoAnswer;

export interface Answer {
  /** The URL of the member. */
  member: string;
  status: number;
  replayed: boolean;
  /** With any status but 200, it is a Problem. */
  body: unknown;
}

export interface NoAnswer {
  member?: string;
  status?: undefined;
  error: Error;
  /** The request may have reached a member. */
  sent: boolean;
  timedOut?: boolean;
  /** The library has ended the try, because another member can serve. */
  abandoned?: boolean;
  /** Next.js has refused the request, and `error` is its own. */
  prerendering?: boolean;
}

export interface Request {
  path: string;
  /** JSON. A request without a body is a GET. */
  body?: string;
  key?: string;
  attempt?: number;
  /** Asks how many members are silent. */
  isProbe?: boolean;
}

export interface SendOptions extends WaitOptions {
  /** How long the request may wait for its answer. */
  waitMs: number;
}

/** Returns the problem in an answer. A missing account gets one code, whichever route it was. */
export function problemOf(answer: Answer): Problem {
  const problem = answer.body as Problem;
  const lacksAccount = problem.code === "not_found" && problem.detail.startsWith("account: there is no account ");
  return lacksAccount ? { ...problem, code: "unknown_account" } : problem;
}

/** A member answers every request within 10 seconds. */
export const longestWaitMs = 12_000;
/** If the first name server is silent, the system asks the next one after 5 seconds. */
const lookupMs = 6000;
/** Node closes a connection that was idle for so long. */
const keepAliveMs = 4000;

type Read = (response: Response) => Promise<unknown>;
const readJson: Read = (response) => response.json();
const readSilent: Read = (response) => response.json().then(() => Number(response.headers.get("Ballast-Silent-Members")));

/** The members of a cluster. All calls use the same one, until it fails or falls silent. */
export class Members {
  readonly urls: readonly string[];
  readonly token: Token;
  readonly fallbacks: Fallbacks;
  readonly #peers: Peers;
  readonly #watchdogs = new Map<string, Watchdog | BalancerWatchdog>();
  readonly #answeredAt = new Map<string, number>();
  #index = 0;

  constructor(urls: string | readonly string[], token: Token, timeoutMs: number) {
    this.urls = (typeof urls === "string" ? urls.split(",") : urls).map(checkUrl);
    if (this.urls.length === 0) throw new TypeError("url: the list is empty.");
    this.token = token;
    this.#peers = {
      urls: this.urls,
      learned: [],
      latency: new Latency(timeoutMs),
      probe: (member, isWatched, controller) => this.#probe(member, isWatched, controller),
      replace: (silent, substitute) => this.#replace(silent, substitute),
    };
    this.fallbacks = new Fallbacks(this.#peers);
  }

  /** Throws if the token would travel to another host without TLS. */
  refuseIfExposed(): void {
    const exposed = this.urls.find(isUnprotected);
    if (!exposed || !this.token()) return;
    throw new TypeError(
      `The token would be sent to ${new URL(exposed).hostname} without TLS, so others could read it. Use https://. ` +
        "If a service mesh encrypts the traffic, pass allowPlaintext: true, or set BALLAST_ALLOW_PLAINTEXT=1.",
    );
  }

  get #hasChoice(): boolean {
    return this.urls.length + this.#peers.learned.length > 1;
  }

  /** Returns the watchdog that a member's calls share. Its kind changes when the client learns a second URL. */
  #watchdog(member: string): Watchdog | BalancerWatchdog {
    let watchdog = this.#watchdogs.get(member);
    if (watchdog && watchdog instanceof Watchdog === this.#hasChoice) return watchdog;
    watchdog = this.newWatchdog(member);
    // Outside Node, a request must not use the timers and signals of another.
    if (runtime.setImmediate) this.#watchdogs.set(member, watchdog);
    return watchdog;
  }

  newWatchdog(member: string): Watchdog | BalancerWatchdog {
    if (this.#hasChoice) return new Watchdog(member, this.#peers);
    const countSilent = (controller: AbortController) => this.#countSilent(controller);
    return new BalancerWatchdog({ countSilent, needsLookup: () => this.#needsLookup() }, this.#peers.latency);
  }

  get current(): string {
    return this.fallbacks.inUse ?? this.urls[this.#index]!;
  }

  /**
   * Returns the time that a try may need to look up a name, which the next try would begin again. A
   * single URL may be a load balancer's, where the next try can reach another member. So its first try gets no such time.
   */
  lookupMs(hasTimedOut: boolean): number {
    return (this.urls.length > 1 || hasTimedOut) && this.#needsLookup() ? lookupMs : 0;
  }

  #needsLookup(): boolean {
    const isConnected = runtime.now() - (this.#answeredAt.get(this.current) ?? -Infinity) < keepAliveMs;
    return !isConnected && !/^https?:\/\/([\d.]+|\[.*\])(:|\/|$)/.test(this.current);
  }

  /** Moves on to the next member, unless another call has done so already. */
  leave(member: string | undefined): void {
    if (member !== this.current) return;
    this.#index = (this.#index + 1) % this.urls.length;
    void this.fallbacks.search(member);
  }

  #replace(silent: string, substitute: string): void {
    if (!this.urls.includes(substitute)) {
      if ((this.fallbacks.inUse ?? silent) === silent) this.fallbacks.use(substitute);
    } else if (silent === this.current) {
      this.#index = this.urls.indexOf(substitute);
      this.fallbacks.use(undefined);
    }
  }

  /**
   * Sends a request to the current member, and waits for its answer. `read` makes the body of a
   * success. If it throws, the answer does not count as Ballast's.
   */
  async send(request: Request, options: SendOptions, read = readJson, controller = new AbortController()): Promise<Reply> {
    const member = this.current;
    const watchdog = this.#watchdog(member);
    this.fallbacks.resume();
    try {
      return await watchdog.wait(this.#ask(member, request, options.waitMs, read, controller), controller, options);
    } catch (thrown) {
      if (endsPrerendering(thrown)) return { error: thrown as Error, sent: false, prerendering: true };
      this.leave(member);
      return noAnswer(member, thrown as Error);
    }
  }

  /**
   * Reads the clock, which every role may do.
   * A busy member answers 429. It keeps its calls, because it is not silent, but it takes over no others.
   */
  #probe(member: string, isWatched: boolean, controller: AbortController): Promise<boolean> {
    const answer = this.#ask(member, { path: "/v1/clock" }, longestWaitMs, readJson, controller);
    return answer.then(({ status }) => status === 200 || (isWatched && status === 429), () => false);
  }

  #countSilent(controller: AbortController): Promise<number | undefined> {
    const answer = this.#ask(this.current, { path: "/v1/clock", isProbe: true }, longestWaitMs, readSilent, controller);
    return answer.then(({ status, body }) => (status === 200 ? (body as number) : undefined), () => undefined);
  }

  async #ask(member: string, request: Request, waitMs: number, read: Read, controller: AbortController): Promise<Answer> {
    let hasEnded = false;
    const giveUp = () => hasEnded || controller.abort(new TimeoutError(`no answer within ${Math.round(waitMs)} ms`));
    // Node runs timers before it reads. So on a starved host, the answer may have arrived long ago.
    const timeout = runtime.setTimeout(() => (runtime.setImmediate ?? queueMicrotask)(giveUp), waitMs);
    try {
      const response = await fetch(member + request.path, {
        method: request.body === undefined ? "GET" : "POST",
        headers: this.#headersOf(request),
        body: request.body,
        redirect: "manual", // by default, a Worker's fetch refuses "error"
        signal: controller.signal,
        ...noStore,
      });
      const body = await (response.status === 200 ? read(response) : readProblem(response));
      this.#answeredAt.set(member, runtime.now());
      this.fallbacks.note(member, response);
      return { member, status: response.status, replayed: response.headers.has("Idempotent-Replayed"), body };
    } catch (thrown) {
      const reason: unknown = controller.signal.reason ?? thrown; // not every runtime throws the reason
      controller.abort();
      throw reason;
    } finally {
      hasEnded = true;
      runtime.clearTimer(timeout);
    }
  }

  #headersOf({ body, key, attempt, isProbe }: Request): Record<string, string> {
    const token = this.token();
    const headers = { ...this.fallbacks.headers };
    if (token) headers.Authorization = `Bearer ${token}`;
    if (body !== undefined) headers["Content-Type"] = "application/json";
    // fetch sends a byte for each character of a header, but that of a Worker sends UTF-8.
    if (key !== undefined) headers["Idempotency-Key"] = isWorker ? key : latin1(utf8(key));
    if (attempt !== undefined) headers["Idempotency-Attempt"] = String(attempt);
    if (isProbe) headers["Ballast-Probe"] = "1";
    return headers;
  }
}

class TimeoutError extends Error {}

function checkUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.search || url.hash) {
    throw new TypeError('url: expected the HTTP addresses of members, such as "https://bank-1:7431", without a user or a query.');
  }
  return url.href.replace(/\/+$/, "");
}

const ourStatuses = new Set([400, 401, 403, 404, 405, 409, 410, 413, 422, 429, 500, 501, 503, 504]);

/** Reads an error that Ballast wrote. A proxy's 503 does not say whether the member did the work. */
async function readProblem(response: Response): Promise<Problem> {
  const text = await response.text();
  const isProblem = response.headers.get("Content-Type")?.startsWith("application/problem+json");
  const problem = (isProblem ? JSON.parse(text) : {}) as Problem;
  const hasOurForm = ourStatuses.has(response.status) && typeof problem.code === "string" && typeof problem.detail === "string";
  const isOurs = hasOurForm && (response.status !== 503 || problem.code === "unavailable");
  if (!isOurs) throw new Error(`status ${response.status}, not from Ballast: ${text.slice(0, 200).trim()}`);
  return problem;
}

type SystemError = Error & { code?: string; syscall?: string; errors?: SystemError[] };

function noAnswer(member: string, thrown: Error): NoAnswer {
  const cause = (thrown.cause ?? thrown) as SystemError; // fetch wraps the reason in "fetch failed"
  const advice = isUntrusted(cause) ? ". Set NODE_EXTRA_CA_CERTS to the cluster's CA certificate" : "";
  const error = new Error(`${member}: ${cause.message?.trim() || cause.code}${advice}`, { cause });
  return { member, error, sent: !neverConnected(cause), timedOut: thrown instanceof TimeoutError, abandoned: thrown instanceof SilenceError };
}

function isUntrusted({ code = "" }: SystemError): boolean {
  return /^UNABLE_TO_(VERIFY|GET_ISSUER)|SELF_SIGNED_CERT/.test(code);
}

function neverConnected(error: SystemError): boolean {
  if (error.errors) return error.errors.every(neverConnected); // one for each address of the host
  const badCertificate = isUntrusted(error) || /^CERT_|^ERR_TLS_CERT_/.test(error.code ?? "");
  return error.syscall === "connect" || error.syscall === "getaddrinfo" || error.code === "UND_ERR_CONNECT_TIMEOUT" || badCertificate;
}
