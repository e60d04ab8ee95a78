// Keeps a charge pending while the time in its id is ahead of the cluster's time.
import { InvalidRequestError, NotDoneError } from "./errors.js";
import { TooEarlyError } from "./generated/refusals.js";
import type { Routes } from "./generated/routes.js";

const uuidV7 = /^([0-9a-f]{8})-([0-9a-f]{4})-7[-0-9a-f]{21}$/i;

/** Sends an operation. The refusal `too_early` is final, so it makes a new attempt once the id's time has come. */
export async function sendWhenDue<T>(routes: Routes, send: (attempt?: { retry_refused: true }) => Promise<T>): Promise<T> {
  try {
    return await send().catch(async (error: unknown) => {
      if (error instanceof TooEarlyError && (await isDue(routes, error.id))) return send({ retry_refused: true });
      throw error;
    });
  } catch (error) {
    const isFarAhead = error instanceof InvalidRequestError && error.message.includes("issued_at: want at most");
    if (!(error instanceof TooEarlyError || isFarAhead)) throw error;
    const detail = "The charge must wait, because its time is ahead of the cluster's time. Check the clock that made its id.";
    throw new NotDoneError({ code: "too_early", detail, operation: error.id }, { cause: error });
  }
}

async function isDue(routes: Routes, id = ""): Promise<boolean> {
  const time = uuidV7.exec(id);
  return time !== null && new Date((await routes.getClock()).time).getTime() >= parseInt(`${time[1]}${time[2]}`, 16);
}
