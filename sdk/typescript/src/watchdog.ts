// Tells a silent member, which calls must leave, from a slow cluster, which must not get them twice.
//
// If a member's answers are overdue, it gets a probe. If that is overdue too, the other members get
// one. A probe needs the leader, so the member counts as silent only when another one can serve and
// it cannot.
import { Cancellation } from "./http.js";
import { runtime, sleep, type Timer, unref } from "./runtime.js";

const leastPatienceMs = 150;
export const mostPatienceMs = 2000;
/** An answer is overdue after so many times the usual latency. A new connection with TLS takes three. */
const overdueFactor = 4;
const keptLatencies = 9;
/** After an election, healthy members answer their probes at nearly the same time. */
export const graceMs = 50;
/** A probe that is no longer needed may run for so long, because a member counts an aborted request as a failure. */
const lingerMs = 1000;

/** The wait was given up, because another member can serve. */
export class SilenceError extends Error {}

/** The times of a client's recent answers. They keep a distant or slow cluster from looking silent. */
export class Latency {
  readonly leastPatienceMs: number;
  readonly #recentMs: number[] = [];

  constructor(timeoutMs: number) {
    this.leastPatienceMs = Math.min(leastPatienceMs, timeoutMs / 8);
  }

  observe(ms: number): void {
    if (this.#recentMs.push(ms) > keptLatencies) this.#recentMs.shift();
  }

  /** Returns the time after which an answer is overdue. */
  patienceMs(heartbeatMs = 0): number {
    if (heartbeatMs) return heartbeatMs + leastPatienceMs; // heartbeats keep their pace at any distance
    if (this.#recentMs.every((ms) => overdueFactor * ms <= this.leastPatienceMs)) return this.leastPatienceMs;
    const sorted = [...this.#recentMs].sort((a, b) => a - b);
    return this.bounded(overdueFactor * (sorted[(sorted.length - 1) >> 1] ?? 0));
  }

  bounded(ms: number): number {
    return Math.min(Math.max(this.leastPatienceMs, ms), mostPatienceMs);
  }
}

export interface WaitOptions {
  /** The next part of a feed is due only after its heartbeat. */
  heartbeatMs?: number;
  /** How many tries of the call were abandoned. */
  resends?: number;
  /** Is called if the client has one URL, and a later probe is answered first. */
  onOvertaken?: () => void;
}

/** Ends probes that are no longer needed. */
export function dismiss(probes: Cancellation[]): void {
  unref(runtime.setTimeout(() => probes.forEach((probe) => probe.abort()), lingerMs));
}

/** What the watchdogs of a client share. */
export interface Peers {
  readonly urls: readonly string[];
  /** The URLs of the members that the client was not given. */
  learned: readonly string[];
  readonly latency: Latency;
  /** Reports whether a member can serve. It does not throw. */
  probe(member: string, isWatched: boolean, cancellation: Cancellation): Promise<boolean>;
  replace(silent: string, substitute: string): void;
}

/** Watches the waits for one member. They share its probes. */
export class Watchdog {
  readonly #member: string;
  readonly #peers: Peers;
  readonly #waits = new Set<Cancellation>();
  #timer: Timer | undefined;
  #check: AbortController | undefined;

  constructor(member: string, peers: Peers) {
    this.#member = member;
    this.#peers = peers;
  }

  /** Returns the answer, or aborts its request with a SilenceError. */
  async wait<T>(answer: Promise<T>, request: Cancellation, { heartbeatMs = 0 }: WaitOptions): Promise<T> {
    const begun = runtime.now();
    this.#waits.add(request);
    this.#arm(heartbeatMs);
    try {
      const result = await answer;
      if (!heartbeatMs) this.#peers.latency.observe(runtime.now() - begun);
      this.#disarm();
      return result;
    } finally {
      this.#waits.delete(request);
      if (this.#waits.size > 0) this.#arm(0);
      else this.#disarm();
    }
  }

  #arm(heartbeatMs: number): void {
    if (this.#timer !== undefined) return;
    const { latency } = this.#peers;
    this.#timer = runtime.setLimit(() => void this.#keepChecking(latency.patienceMs()), latency.patienceMs(heartbeatMs));
  }

  #disarm(): void {
    runtime.clearTimer(this.#timer);
    this.#check?.abort();
    this.#timer = this.#check = undefined;
  }

  async #keepChecking(pauseMs: number): Promise<void> {
    const { signal } = (this.#check = new AbortController());
    while (!signal.aborted) {
      const substitute = await findSubstitute(this.#member, this.#peers, signal);
      if (substitute !== undefined && !signal.aborted) {
        this.#disarm();
        this.#peers.replace(this.#member, substitute);
        for (const request of this.#waits) request.abort(new SilenceError("it is silent, and another member can serve"));
        this.#waits.clear();
      }
      await sleep((pauseMs = Math.min(2 * pauseMs, mostPatienceMs)), { signal });
    }
  }
}

/** Returns a member that can serve, unless this member can. The client's own URLs get a head start. */
export async function findSubstitute(member: string, peers: Peers, signal: AbortSignal): Promise<string | undefined> {
  const probes: Cancellation[] = [];
  const probe = async (url: string) => {
    const cancellation = new Cancellation();
    probes.push(cancellation);
    return (await peers.probe(url, url === member, cancellation)) ? url : undefined;
  };
  const own = probe(member);
  const others: Promise<string | undefined>[] = [];
  const ask = (urls: readonly string[]) =>
    new Promise<string | undefined>((resolve) => {
      others.push(...urls.filter((url) => url !== member).map(probe));
      for (const probing of [own, ...others]) void probing.then((url) => url && resolve(url));
      void Promise.all(others).then(() => resolve(undefined));
      signal.onabort = () => resolve(undefined);
    });
  const within = (ms: number, probing: Promise<string | undefined>) => Promise.race([probing, sleep(ms, { signal })]);
  try {
    if ((await within(peers.latency.leastPatienceMs, own)) || signal.aborted) return undefined;
    const given = await within(peers.latency.patienceMs(), ask(peers.urls));
    const substitute = given || (signal.aborted ? undefined : await ask(peers.learned));
    if (substitute === undefined || (await within(graceMs, own))) return undefined;
    probes[0]!.abort(); // it would keep the process alive
    return substitute;
  } finally {
    dismiss(probes);
  }
}
