// The calls that wait to be sent.
//
// The oldest goes first, unless some call would then miss its deadline. In that case the newest goes
// first, so that answers still arrive in time. No waiting call is shed before its deadline.
import { patienceMs } from "./outage.js";
import { runtime } from "./runtime.js";

/** The rate of answers is measured over this time, or over a quarter of a shorter timeout. */
const longestPeriodMs = 1000;
/** The order is decided only so often, because that reads the whole queue. */
const reviewEveryMs = 100;
/** A backlog that sheds calls takes new calls at most so many times as fast as calls are answered. */
const admissionFactor = 1.25;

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
export const overloaded = new Error("Not sent: too many calls were waiting. The client or the cluster may be overloaded. Try again later.");

export class Backlog<T> {
  size = 0;
  #oldest: Entry<T> | undefined;
  #newest: Entry<T> | undefined;
  #hasShed = false;
  #newestFirst = false;
  #reviewedAt = 0;
  /** The admitted calls have used up the rate of admission until this time. */
  #admittedUntil = 0;
  #periodMs = longestPeriodMs;
  #periodBegan = 0;
  #answers = 0;
  /** The milliseconds per answer in the last two periods. A stall spoils only one period. */
  #paces: [number, number] = [0, 0];

  /**
   * Reports whether a new call should wait. Once calls time out in the queue, more calls would only
   * take the place of others, and their memory and garbage collection would stall the process.
   */
  admit(inFlight: number): boolean {
    if (this.size === 0 || !this.#hasShed) return true;
    const now = runtime.now();
    if (!this.#review(now, inFlight)) return true;
    if (this.#admittedUntil > now + this.#periodMs) return false;
    this.#admittedUntil = Math.max(this.#admittedUntil, now) + Math.min(...this.#paces) / admissionFactor;
    return true;
  }

  add(call: T, leftMs: number): Entry<T> {
    const since = runtime.now();
    const entry = { call, since, deadline: since + leftMs, older: this.#newest, newer: undefined };
    if (this.#newest) {
      this.#newest.newer = entry;
    } else {
      this.#oldest = entry;
      this.#hasShed = this.#newestFirst = false;
      this.#periodMs = Math.min(leftMs / 4, longestPeriodMs);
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
    if (count > 0 && now - this.#periodBegan >= this.#periodMs) this.#beginPeriod(now, (now - this.#periodBegan) / this.#answers);
  }

  /** Removes and returns the calls whose turn it is, for as long as each `fits`. They keep their order among themselves. */
  take(inFlight: number, fits: (call: T, taken: number) => boolean): T[] {
    const calls: T[] = [];
    const newestFirst = this.#review(runtime.now(), inFlight);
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

  /** Reports whether the newest call goes first. */
  #review(now: number, inFlight: number): boolean {
    if (now - this.#reviewedAt >= reviewEveryMs) [this.#reviewedAt, this.#newestFirst] = [now, this.#isOverloaded(now, inFlight)];
    return this.#newestFirst;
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
