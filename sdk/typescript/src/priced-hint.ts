// Tells a worker's author why leases come back empty while top-ups with a price wait.
import type { Routes } from "./generated/routes.js";
import { runtime } from "./runtime.js";
import { warn } from "./warn.js";

const intervalMs = 60_000;
const mostTopUps = 100;

/** Looks at the open top-ups at most once a minute, because a worker polls. It warns once. */
export class PricedHint {
  readonly #routes: Routes;
  #nextCheck = 0;

  constructor(routes: Routes) {
    this.#routes = routes;
  }

  async check(): Promise<void> {
    if (runtime.now() < this.#nextCheck) return;
    this.#nextCheck = runtime.now() + intervalMs;
    const open = await this.#routes.listTopUps().toArray(mostTopUps).catch(() => []); // the lease itself has succeeded
    const waiting = open.find((topUp) => topUp.price !== undefined && topUp.lease === 0);
    if (!waiting) return;
    this.#nextCheck = Infinity;
    warn(`The top-up ${waiting.id} has a price, so it was not leased. Give leaseTopUps priced: true, and charge each top-up's price.`);
  }
}
