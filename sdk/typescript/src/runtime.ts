// What the library needs of its runtime. The defaults need only the APIs of the web, and node.ts
// replaces them.
import { sha256 } from "./sha256.js";

/** Outside Node, a timer is a number. */
export type Timer = number | { unref(): unknown };

/** Returns the present secret, if there is one. */
export type Token = () => string | undefined;

export interface Runtime {
  /** If it is missing, work must not wait for a later turn, which may belong to another request. */
  setImmediate?: (run: () => void) => void;
  setTimeout(run: () => void, ms: number): Timer;
  /** Is like setTimeout, but cheaper if it is cleared soon. At first, it does not keep the process alive. */
  setLimit(run: () => void, ms: number): Timer;
  /** Stops both kinds of timers. */
  clearTimer(timer: Timer | undefined): void;
  /** Returns the milliseconds of a clock that never goes back. */
  now(): number;
  randomUUID(): string;
  sha256(bytes: Uint8Array): Uint8Array;
  warn(message: string): void;
  /** Runs work that belongs to no caller's trace. */
  inBackground<T>(work: () => T): T;
  /** Calls `idle` when the process has nothing left to do, and `exit` when it ends. */
  watchExit(idle: () => void, exit: () => void): void;
  /** Reports whether a directory is known to be among a function's own files. */
  endsWithInstance(directory: string): boolean;
  followTokenFile(path: string): Token;
}

export const runtime: Runtime = {
  setTimeout: (run, ms) => setTimeout(run, ms),
  setLimit: (run, ms) => setTimeout(run, ms),
  clearTimer: (timer) => clearTimeout(timer as number),
  now: () => performance.now(),
  randomUUID: () => crypto.randomUUID(),
  sha256,
  warn: (message) => console.warn(`BallastWarning: ${message}`),
  inBackground: (work) => work(),
  watchExit() {},
  endsWithInstance: () => true,
  followTokenFile() {
    throw new TypeError("tokenFile: this runtime has no files. Give the token itself.");
  },
};

/** Returns a variable of the environment, if the runtime has one. */
export function variable(name: string): string | undefined {
  return typeof process === "undefined" ? undefined : process.env?.[name];
}

/** Lets the process end although the timer still runs. */
export function unref(timer: Timer): Timer {
  if (typeof timer === "object") timer.unref();
  return timer;
}

/** Waits for a time, or until the signal aborts. */
export function sleep(ms: number, { signal, ref = true }: { signal?: AbortSignal; ref?: boolean } = {}): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve();
    const end = () => {
      runtime.clearTimer(timer);
      signal?.removeEventListener("abort", end);
      resolve();
    };
    const timer = runtime.setTimeout(end, ms);
    if (!ref) unref(timer);
    signal?.addEventListener("abort", end);
  });
}
