// Sends one request to one member, and says what is known afterwards.
import { BalancerWatchdog } from "./balancer.js";
import { asBytes } from "./bytes.js";
import { endsPrerendering } from "./cache.js";
import { Cluster, clusterLeft, describeStranger, findSuccessor, roundsApartMs } from "./cluster.js";
import { Fallbacks } from "./fallbacks.js";
import type { Problem } from "./generated/types.js";
import { Cancellation, http, type HttpResponse } from "./http.js";
import { runtime, type Token } from "./runtime.js";
import { isUnprotected } from "./token.js";
import { warn } from "./warn.js";
import { Latency, mostPatienceMs, type Peers, SilenceError, type WaitOptions, Watchdog } from "./watchdog.js";
import { isWorker, outlastRequest } from "./workers.js";

/** How one try ended: with Ballast's own answer, or without one. */
export type Reply = Answer | NoAnswer;

export interface Answer {
  /** The URL of the member. */
  member: string;
  status: number;
  replayed: boolean;
  /** With any status but 200, it is a Problem. */
  body: unknown;
  /** The member's pin, if it has refused the request because it is not of the client's cluster. */
  stranger?: string;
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
  isStream?: boolean;
  /** Takes the place of the client's pin. */
  pin?: string;
}

export interface SendOptions extends WaitOptions {
  /** How long the request may wait for its answer. */
  waitMs: number;
  /** The request may go to no other cluster. */
  cluster?: Cluster;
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
/** A connection that was idle for so long is closed. */
export const keepAliveMs = 4000;

/** The addresses of `ballast dev`. */
export const devUrl = "http://127.0.0.1:7431,http://127.0.0.1:7432,http://127.0.0.1:7433";

type Read = (response: HttpResponse) => unknown;
const readJson: Read = ({ text }) => JSON.parse(text) as unknown;
const readSilent: Read = (response) => (readJson(response), Number(response.header("ballast-silent-members")));

/** Reads the clock, which every role may do. */
const clock: Request = { path: "/v1/clock" };
const silenceProbe: Request = { ...clock, isProbe: true };
/** No cluster admits this pin, so a member names its own at once, even without a leader. */
const pinProbe: Request = { ...clock, pin: "?" };
/** A member of 0.14.0 ignores that pin, and waits up to 3 seconds for a leader. */
const pinProbeMs = 4000;

/** The members of a cluster. All calls use the same one, until it fails or falls silent. */
export class Members {
  readonly urls: readonly string[];
  readonly token: Token;
  readonly fallbacks: Fallbacks;
  /** The cluster that the client has reached first, until that one is gone. */
  cluster = new Cluster();
  readonly #givenUrls: string;
  readonly #peers: Peers;
  readonly #watchdogs = new Map<string, Watchdog | BalancerWatchdog>();
  readonly #answeredAt = new Map<string, number>();
  readonly #strangers = new Set<string>();
  #index = 0;
  #nextSearch = 0;

  constructor(urls: string | readonly string[], token: Token, timeoutMs: number) {
    this.urls = (typeof urls === "string" ? urls.split(",") : urls).map(checkUrl);
    if (this.urls.length === 0) throw new TypeError("url: the list is empty.");
    this.token = token;
    this.#givenUrls = this.urls.join(",");
    this.#peers = {
      urls: this.urls,
      learned: [],
      latency: new Latency(timeoutMs),
      probe: (member, isWatched, cancellation) => this.#probe(member, isWatched, cancellation),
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
    const countSilent = (cancellation: Cancellation) => this.#countSilent(cancellation);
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
  async send(request: Request, options: SendOptions, read = readJson, cancellation = new Cancellation()): Promise<Reply> {
    if (this.hasLeft(options.cluster)) return { error: clusterLeft, sent: false };
    const member = this.current;
    const watchdog = this.#watchdog(member);
    this.fallbacks.resume();
    try {
      const answer = await watchdog.wait(this.#ask(member, request, options.waitMs, read, cancellation), cancellation, options);
      if (answer.stranger !== undefined) void outlastRequest(this.#moveIfGone());
      return answer;
    } catch (thrown) {
      if (endsPrerendering(thrown)) return { error: thrown as Error, sent: false, prerendering: true };
      if (thrown instanceof TimeoutError || thrown instanceof SilenceError) http.closeIdle(member); // they may be silent too
      this.leave(member);
      return noAnswer(member, thrown as Error);
    }
  }

  hasLeft(cluster: Cluster | undefined): boolean {
    return cluster !== undefined && !cluster.is(this.cluster);
  }

  /** Asks each address at most once, until the client knows its cluster. */
  async identify(): Promise<void> {
    for (let tries = this.urls.length; tries > 0 && !this.cluster.isReached; tries--) {
      await this.send({ path: clock.path }, { waitMs: mostPatienceMs });
    }
  }

  /** Moves to the cluster that answers at the client's addresses, if its own cluster answers nowhere. */
  async #moveIfGone(): Promise<void> {
    if (runtime.now() < this.#nextSearch) return;
    this.#nextSearch = runtime.now() + 2 * (pinProbeMs + roundsApartMs); // a Worker may drop the search with its request
    const { cluster, urls } = this;
    const named = [...this.#peers.learned, ...this.fallbacks.voters].map((url) => url.replace(/\/cluster\/[^/]+$/, ""));
    // `ballast dev --nodes 1` listens at only one of the default addresses.
    const quorum = this.#givenUrls === devUrl ? 1 : Math.floor(urls.length / 2) + 1;
    const successor = await findSuccessor(cluster, { urls, named, quorum, pinAt: (url) => this.#pinAt(url) });
    this.#nextSearch = runtime.now() + roundsApartMs;
    if (successor === undefined || cluster !== this.cluster) return;
    this.cluster = new Cluster();
    this.cluster.follow(successor);
    this.fallbacks.forget();
    this.#strangers.clear();
    warn(`The cluster ${cluster.id} is gone, and another cluster, ${this.cluster.id}, answers at its addresses. New calls go to that cluster.`);
  }

  /** A member that names no cluster counts as one of the client's. */
  #pinAt(url: string): Promise<string | undefined> {
    const { pin } = this.cluster;
    http.closeIdle(url);
    return this.#ask(url, pinProbe, pinProbeMs, readJson, new Cancellation()).then(({ stranger }) => stranger ?? pin, () => undefined);
  }

  /** A busy member answers 429. It keeps its calls, because it is not silent, but it takes over no others. */
  #probe(member: string, isWatched: boolean, cancellation: Cancellation): Promise<boolean> {
    const answer = this.#ask(member, clock, longestWaitMs, readJson, cancellation);
    return answer.then(({ status }) => status === 200 || (isWatched && status === 429), () => false);
  }

  #countSilent(cancellation: Cancellation): Promise<number | undefined> {
    const answer = this.#ask(this.current, silenceProbe, longestWaitMs, readSilent, cancellation);
    return answer.then(({ status, body }) => (status === 200 ? (body as number) : undefined), () => undefined);
  }

  async #ask(member: string, request: Request, waitMs: number, read: Read, cancellation: Cancellation): Promise<Answer> {
    let hasEnded = false;
    const giveUp = () => hasEnded || cancellation.abort(new TimeoutError(`no answer within ${Math.round(waitMs)} ms`));
    // Node runs timers before it reads. So on a starved host, the answer may have arrived long ago.
    const timeout = runtime.setLimit(() => (runtime.setImmediate ?? queueMicrotask)(giveUp), waitMs);
    try {
      const { cluster } = this;
      const { path, body, isStream = false } = request;
      const response = await http.send({ member, path, headers: this.#headersOf(request), body, isStream }, cancellation);
      const { status } = response;
      const content = status !== 200 ? readProblem(response) : isStream ? await read(response) : read(response);
      this.#answeredAt.set(member, runtime.now());
      const pin = response.header("ballast-cluster");
      if (pin !== undefined && !cluster.admits(pin)) return this.#refusalOfStranger(member, pin, cluster, status);
      if (cluster !== this.cluster) throw new Error("the client has left this member's cluster");
      // Probes go to all addresses at once, so the quickest must not choose the client's cluster.
      if (cluster.isReached || (request !== clock && request !== silenceProbe)) {
        if (pin !== undefined) cluster.follow(pin);
        cluster.isReached ||= status === 200;
      }
      if (request !== pinProbe) this.fallbacks.note(member, response);
      return { member, status, replayed: response.header("idempotent-replayed") !== undefined, body: content };
    } catch (thrown) {
      const reason: unknown = cancellation.reason ?? thrown; // not every runtime throws the reason
      cancellation.abort();
      throw reason;
    } finally {
      hasEnded = true;
      runtime.clearTimer(timeout);
    }
  }

  /** It throws if the member has not refused, as with a request that was sent before the client knew its cluster. */
  #refusalOfStranger(member: string, pin: string, cluster: Cluster, status: number): Answer {
    const detail = describeStranger(member, pin, cluster);
    if (cluster === this.cluster && !this.#strangers.has(member)) {
      this.#strangers.add(member);
      warn(detail);
    }
    if (status !== 503) throw new Error(detail);
    return { member, status, replayed: false, body: { status, code: "unavailable", detail }, stranger: pin };
  }

  #headersOf({ body, key, attempt, isProbe, pin = this.cluster.pin }: Request): Record<string, string> {
    const token = this.token();
    const headers: Record<string, string> = { "Ballast-Given-Urls": this.#givenUrls };
    if (pin !== undefined) headers["Ballast-Cluster"] = pin;
    if (token) headers.Authorization = `Bearer ${token}`;
    if (body !== undefined) headers["Content-Type"] = "application/json";
    // A header gets a byte for each character, but the fetch of a Worker sends UTF-8.
    if (key !== undefined) headers["Idempotency-Key"] = isWorker ? key : asBytes(key);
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
function readProblem(response: HttpResponse): Problem {
  const { text } = response;
  const isProblem = response.header("content-type")?.startsWith("application/problem+json");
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
