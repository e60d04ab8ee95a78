// Keeps a charge pending while the time in its id is ahead of the cluster's time.
import { InvalidRequestError, NotDoneError } from "./errors.js";
import { SupersededError, TooEarlyError } from "./generated/refusals.js";
import type { Routes } from "./generated/routes.js";
import { type OwnOptions, retryEarly } from "./transport.js";

const uuidV7 = /^([0-9a-f]{8})-([0-9a-f]{4})-7[-0-9a-f]{21}$/i;

/** Sends an operation. The refusal `too_early` is final, so it makes a new attempt once the id's time has come. */
export async function sendWhenDue<T>(routes: Routes, send: (attempt?: OwnOptions) => Promise<T>): Promise<T> {
  try {
    return await send().catch(async (error: unknown) => {
      if (isEarly(error) && (await isDue(routes, error.id))) return send({ [retryEarly]: true });
      throw error;
    });
  } catch (error) {
    const isFarAhead = error instanceof InvalidRequestError && error.message.includes("issued_at: want at most");
    if (!(isEarly(error) || isFarAhead)) throw error;
    const detail = "The charge must wait, because its time is ahead of the cluster's time. Check the clock that made its id.";
    throw new NotDoneError({ code: "too_early", detail, operation: error.id }, { cause: error });
  }
}

/** An early attempt is superseded if a later attempt was too early as well. */
function isEarly(error: unknown): error is TooEarlyError | SupersededError {
  return error instanceof TooEarlyError || (error instanceof SupersededError && uuidV7.test(error.id ?? ""));
}

async function isDue(routes: Routes, id = ""): Promise<boolean> {
  const time = uuidV7.exec(id);
  return time !== null && new Date((await routes.getClock()).time).getTime() >= parseInt(`${time[1]}${time[2]}`, 16);
}
