// Limits the requests that are not batched, such as reads. Each request in flight needs a connection.
import { Backlog, overloaded, wasServed } from "./backlog.js";
import type { Reply } from "./members.js";
import type { Try } from "./retry.js";
import { runtime } from "./runtime.js";

const maxInFlight = 64;

export class Slots {
  readonly #backlog = new Backlog<() => void>();
  #inFlight = 0;

  /** Makes one try as soon as a slot is free. Outside Node, a request must not wait for another. */
  async send(thisTry: Try, send: (thisTry: Try) => Promise<Reply>): Promise<Reply> {
    if (!runtime.setImmediate) return send(thisTry);
    const deadline = runtime.now() + thisTry.leftMs;
    if (this.#inFlight < maxInFlight) this.#inFlight++;
    else if (!(await this.#wait(thisTry.leftMs))) return { error: overloaded, sent: false };
    try {
      const reply = await send({ ...thisTry, waitMs: Math.min(thisTry.waitMs, Math.max(Math.ceil(deadline - runtime.now()), 1)) });
      if (wasServed(reply.status)) this.#backlog.noteAnswers(1);
      return reply;
    } finally {
      const [grant] = this.#backlog.take(this.#inFlight, (_, taken) => taken === 0);
      if (grant) grant();
      else this.#inFlight--;
    }
  }

  /** Reports whether an ending request has passed on its slot in time. */
  #wait(leftMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timeout = runtime.setLimit(() => {
        this.#backlog.shed(entry);
        resolve(false);
      }, leftMs);
      const entry = this.#backlog.add(() => {
        runtime.clearTimer(timeout);
        resolve(true);
      }, leftMs);
    });
  }
}
