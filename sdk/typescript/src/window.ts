// Decides how many changes of one kind may be in flight.
//
// A distant cluster, or one with slow disks, needs many to reach its rate. At a cluster that lacks
// CPU, more changes only wait longer, until they time out and are sent again.
import { longestWaitMs } from "./members.js";

const smallest = 512;
const largest = 8000;
/** The changes in flight should be answered within this time, or within twice the latency of an idle client. */
const targetMs = 500;
/** If even the smallest window takes longer, the disks may be slow. The window then grows until the latency doubles. */
const slowMs = 1000;

/** A request that has ended. */
export interface Sample {
  tookMs: number;
  /** How long it was allowed to take. */
  waitMs: number;
  /** The changes that were in flight when it was sent, its own included. */
  inFlight: number;
  /** No other request was in flight when it was sent. */
  wasFirst: boolean;
}

export class Window {
  size = smallest;
  #idleMs = 0;
  #lastMs = 0;
  /** The lowest latency since the window was last at its smallest. */
  #lowestMs = 0;

  /** How long a request should wait at least, so that a slow cluster does not get every request twice. */
  get leastWaitMs(): number {
    return Math.min(4 * this.#lastMs, longestWaitMs);
  }

  noteAnswer({ tookMs, waitMs, inFlight, wasFirst }: Sample): void {
    this.#lastMs = tookMs;
    this.#idleMs = wasFirst ? tookMs : Math.min(this.#idleMs, tookMs);
    this.#lowestMs = this.size === smallest && inFlight < 2 * smallest ? tookMs : Math.min(this.#lowestMs, tookMs);
    const allowedMs =
      this.#lowestMs > slowMs
        ? 2 * Math.min(this.#lowestMs, waitMs, longestWaitMs / 3) // leastWaitMs gives the requests this time
        : Math.min(Math.max(targetMs, 2 * this.#idleMs), waitMs / 2);
    const fitting = Math.floor(inFlight * Math.min(allowedMs / tookMs, 2));
    const size = tookMs < allowedMs ? Math.max(this.size, fitting) : Math.min(this.size, fitting);
    this.size = Math.min(Math.max(size, smallest), largest);
  }

  noteFailure(): void {
    this.size = smallest;
  }
}
