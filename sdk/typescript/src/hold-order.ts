// Keeps a change to a hold behind the call that creates the hold, which has another queue.
import { runtime } from "./runtime.js";

export class HoldOrder {
  readonly #creations = new Map<string, { call: Promise<unknown>; signal: AbortSignal | undefined }>();

  /** Notes the call that creates a hold. After `signal`, the hold is sent no more, so nothing waits for it. */
  create<T>(hold: string, call: Promise<T>, signal?: AbortSignal): Promise<T> {
    if (!runtime.setImmediate || this.#creations.has(hold)) return call; // outside Node, a request must not wait for another
    this.#creations.set(hold, { call, signal });
    return call.finally(() => this.#creations.delete(hold));
  }

  /** Makes a change once the creation of its hold has ended. That call began earlier, so its deadline comes first. */
  after<T>(hold: string, change: () => Promise<T>): Promise<T> {
    const creation = this.#creations.get(hold);
    return creation && !creation.signal?.aborted ? creation.call.then(change, change) : change();
  }
}
