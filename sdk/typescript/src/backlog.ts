// The calls that wait to be sent.
//
// The oldest goes first, unless some call would then miss its deadline. In that case the newest goes
// first, so that answers still arrive in time. No call is shed before its deadline.
import { patienceMs } from "./outage.js";
import { runtime } from "./runtime.js";

const periodMs = 1000;
/** The order is decided only so often, because that reads the whole queue. */
const reviewEveryMs = 100;

export interface Entry<T> {
  readonly call: T;
  readonly since: number;
  readonly deadline: number;
  older: Entry<T> | undefined;
  newer: Entry<T> | undefined;
}

/** Reports whether a status shows that the cluster has worked on a call. */
export const wasServed = (status: number | undefined): boolean => status !== undefined && status < 500 && status !== 429;

/** The reason why a call was shed. */
export const waitedTooLong = new Error("it waited too long behind other calls, so the client or the cluster may be overloaded");

export class Backlog<T> {
  size = 0;
  #oldest: Entry<T> | undefined;
  #newest: Entry<T> | undefined;
  #hasShed = false;
  #newestFirst = false;
  #reviewedAt = 0;
  #periodBegan = 0;
  #answers = 0;
  /** The milliseconds per answer in the last two periods. A stall spoils only one period. */
  #paces: [number, number] = [0, 0];

  add(call: T, leftMs: number): Entry<T> {
    const since = runtime.now();
    const entry = { call, since, deadline: since + leftMs, older: this.#newest, newer: undefined };
    if (this.#newest) {
      this.#newest.newer = entry;
    } else {
      this.#oldest = entry;
      this.#hasShed = this.#newestFirst = false;
      this.#beginPeriod(since, 0);
    }
    this.size++;
    return (this.#newest = entry);
  }

  remove(entry: Entry<T>): void {
    const { older, newer } = entry;
    if (older) older.newer = newer;
    else this.#oldest = newer;
    if (newer) newer.older = older;
    else this.#newest = older;
    entry.older = entry.newer = undefined;
    this.size--;
  }

  /** Removes a call whose deadline has passed. */
  shed(entry: Entry<T>): void {
    this.remove(entry);
    this.#hasShed = true;
  }

  noteAnswers(count: number): void {
    const now = runtime.now();
    this.#answers += count;
    if (count > 0 && now - this.#periodBegan >= periodMs) this.#beginPeriod(now, (now - this.#periodBegan) / this.#answers);
  }

  /** Removes and returns the calls whose turn it is, for as long as each `fits`. They keep their order among themselves. */
  take(inFlight: number, fits: (call: T, taken: number) => boolean): T[] {
    const calls: T[] = [];
    const now = runtime.now();
    if (now - this.#reviewedAt >= reviewEveryMs) [this.#reviewedAt, this.#newestFirst] = [now, this.#isOverloaded(now, inFlight)];
    const newestFirst = this.#newestFirst;
    for (;;) {
      const entry = newestFirst ? this.#newest : this.#oldest;
      if (!entry || !fits(entry.call, calls.length)) return newestFirst ? calls.reverse() : calls;
      this.remove(entry);
      calls.push(entry.call);
    }
  }

  #beginPeriod(now: number, lastPace: number): void {
    this.#paces = [this.#paces[1], lastPace];
    this.#periodBegan = now;
    this.#answers = 0;
  }

  #isOverloaded(now: number, inFlight: number): boolean {
    // Passing over a call any sooner could begin an outage for billLater.
    if (!this.#hasShed && now - (this.#oldest?.since ?? now) < patienceMs) return false;
    const pace = Math.min(...this.#paces);
    for (let entry = this.#oldest, position = inFlight + 1; entry; entry = entry.newer, position++) {
      if (now + position * pace > entry.deadline) return true;
    }
    return false;
  }
}
