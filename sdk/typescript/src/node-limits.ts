// Time limits that cost no timer if they are cleared soon, as nearly all are.
//
// New limits wait in a set. One timer looks at that set, and starts a timer for each limit that is left.
import { AsyncResource } from "node:async_hooks";
import { performance } from "node:perf_hooks";
import timers from "node:timers";
import type { Timer } from "./runtime.js";

// A test's fake timers replace the module's functions, so these are taken from it only once.
const { clearTimeout, setTimeout } = timers;

const reviewMs = 50;

const recent = new Set<Limit>();
let review: Timer | undefined;

/** As an AsyncResource, it runs in the context of the call that has set it. */
class Limit extends AsyncResource {
  readonly #run: () => void;
  readonly #deadline: number;
  #timer: NodeJS.Timeout | undefined;
  #keepsAlive = true;

  constructor(run: () => void, ms: number) {
    super("BallastLimit");
    this.#run = run;
    this.#deadline = performance.now() + ms;
  }

  start(): void {
    this.#timer = this.runInAsyncScope(() => setTimeout(this.#run, Math.max(Math.ceil(this.#deadline - performance.now()), 1)));
    if (!this.#keepsAlive) this.#timer.unref();
  }

  unref(): void {
    this.#keepsAlive = false;
    this.#timer?.unref();
  }

  clear(): void {
    if (!recent.delete(this)) clearTimeout(this.#timer);
  }
}

function startRecent(): void {
  review = undefined;
  for (const limit of recent) limit.start();
  recent.clear();
}

export function setLimit(run: () => void, ms: number): Timer {
  if (ms <= reviewMs) return setTimeout(run, ms);
  const limit = new Limit(run, ms);
  recent.add(limit);
  review ??= setTimeout(startRecent, reviewMs).unref();
  return limit;
}

export function clearTimer(timer: Timer | undefined): void {
  if (timer instanceof Limit) timer.clear();
  else clearTimeout(timer as NodeJS.Timeout | undefined);
}
