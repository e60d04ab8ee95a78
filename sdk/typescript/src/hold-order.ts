// Keeps a change to a hold behind the call that creates the hold, which has another queue.
import type { Fields } from "./encode.js";
import { runtime } from "./runtime.js";

/** The holds that a call creates, and the holds that it changes. */
export interface Holds {
  created: string[];
  changed: string[];
}

export class HoldOrder {
  readonly #creations = new Map<string, { call: Promise<unknown>; signal: AbortSignal | undefined }>();

  /**
   * Sends a call once the creation of the holds that it changes has ended. It waits only for earlier
   * calls, whose deadlines come first. After `signal`, the call is sent no more, so nothing waits for it.
   */
  run<T>({ created, changed }: Holds, send: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    if (!runtime.setImmediate) return send(); // outside Node, a request must not wait for another
    const earlier = changed.flatMap((hold) => this.#creations.get(hold) ?? []).filter((creation) => !creation.signal?.aborted);
    const call = earlier.length > 0 ? Promise.allSettled(earlier.map((creation) => creation.call)).then(send) : send();
    const own = created.filter((hold) => !this.#creations.has(hold));
    for (const hold of own) this.#creations.set(hold, { call, signal });
    return own.length > 0 ? call.finally(() => own.forEach((hold) => this.#creations.delete(hold))) : call;
  }
}

/** A malformed group passes, so that the member can explain the mistake. */
export function holdsOfGroup(id: string, { operations }: Fields): Holds {
  const holds: Holds = { created: [], changed: [] };
  if (!Array.isArray(operations)) return holds;
  operations.forEach((operation: Record<string, Fields | undefined> | undefined, i) => {
    if (operation?.hold) holds.created.push(i === 0 ? id : `${id}/${i + 1}`);
    for (const fields of Object.values(operation ?? {})) if (typeof fields?.hold === "string") holds.changed.push(fields.hold);
  });
  return holds;
}
