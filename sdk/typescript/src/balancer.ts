// Finds the requests that a load balancer has sent to a silent member.
//
// Behind one URL, each request may reach another member, so an answer proves nothing about the other
// requests. If a request is overdue, a probe follows it on another connection, and asks the cluster
// whether a member is silent. Only then is the request sent again: a slow cluster gets no copies.
import { Cancellation } from "./http.js";
import { runtime, sleep, type Timer } from "./runtime.js";
import { dismiss, graceMs, type Latency, mostPatienceMs, SilenceError, type WaitOptions } from "./watchdog.js";

/** After so many resends, a request is left to finish, because it may be only slow. */
const maxResends = 4;
/** Node looks up only two names at a time, so further probes would delay the lookup of the next try. */
const maxProbesWithLookup = 2;

export interface Balancer {
  /** Returns how many members are silent, or nothing if the probe has failed. It does not throw. */
  countSilent(cancellation: Cancellation): Promise<number | undefined>;
  /** Reports whether a request may have to wait for a name server. */
  needsLookup(): boolean;
}

interface Wait extends WaitOptions {
  request: Cancellation;
  /** From this time on, the request may be abandoned. */
  resendAt: number;
}

/** Watches the requests to a client's only URL. They share its probes. */
export class BalancerWatchdog {
  readonly #balancer: Balancer;
  readonly #latency: Latency;
  readonly #overdue = new Set<Wait>();
  /** The probes since the last answer to a probe. */
  readonly #probes: Cancellation[] = [];
  #probedAt = -Infinity;

  constructor(balancer: Balancer, latency: Latency) {
    this.#balancer = balancer;
    this.#latency = latency;
  }

  /** Returns the answer, or aborts its request with a SilenceError. */
  async wait<T>(answer: Promise<T>, request: Cancellation, { heartbeatMs = 0, resends = 0, onOvertaken }: WaitOptions): Promise<T> {
    const begun = runtime.now();
    const patienceMs = this.#latency.patienceMs(heartbeatMs);
    const backoffMs = resends < maxResends ? this.#latency.leastPatienceMs * 2 ** resends : Infinity;
    const wait = { request, onOvertaken, resendAt: begun + backoffMs };
    const check = () => {
      this.#overdue.add(wait);
      void this.#probe();
      timer = runtime.setTimeout(check, this.#latency.bounded((runtime.now() - begun - heartbeatMs) / 4));
    };
    let timer: Timer = runtime.setLimit(check, patienceMs);
    try {
      const result = await answer;
      // Answers that waited for an election must not delay the search for stuck requests.
      if (!heartbeatMs) this.#latency.observe(Math.min(runtime.now() - begun, patienceMs / 2));
      return result;
    } finally {
      runtime.clearTimer(timer);
      if (this.#overdue.delete(wait) && this.#overdue.size === 0) dismiss(this.#probes.splice(0));
    }
  }

  /** Sends a probe if one is due. Earlier probes may be stuck too, so they only lengthen the pause. */
  async #probe(): Promise<void> {
    const unanswered = this.#probes.length;
    const pauseMs = Math.min((Math.max(unanswered, 1) * this.#latency.leastPatienceMs) / 2, mostPatienceMs);
    if (runtime.now() < this.#probedAt + pauseMs || (unanswered >= maxProbesWithLookup && this.#balancer.needsLookup())) return;
    const [earlier, cancellation] = [[...this.#overdue], new Cancellation()];
    this.#probedAt = runtime.now();
    this.#probes.push(cancellation);
    const silent = await this.#balancer.countSilent(cancellation);
    if (silent === undefined) return;
    dismiss(this.#probes.splice(0));
    await sleep(graceMs);
    for (const { request, resendAt, onOvertaken } of earlier.filter((wait) => this.#overdue.has(wait))) {
      onOvertaken?.();
      if (silent > 0 && runtime.now() >= resendAt) request.abort(new SilenceError("a member behind this URL is silent"));
    }
  }
}
