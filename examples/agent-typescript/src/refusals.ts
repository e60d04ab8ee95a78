// Says why a request has failed. Ballast's own messages are written for you, so customers get these.
import { InvalidRequestError, RefusedError, SignatureError } from "ballastdb";
import { HttpError } from "./input.ts";
import { UnderWayError } from "./payments.ts";

export function forCustomer(error: unknown, isDisputed = false): HttpError {
  if (error instanceof HttpError) return error;
  if (error instanceof RefusedError) return reasonOf(error, isDisputed);
  if (error instanceof SignatureError) return new HttpError(401, error.message);
  if (error instanceof InvalidRequestError) return new HttpError(400, `The request is invalid (${error.field}).`);
  if (error instanceof URIError) return new HttpError(400, "The address is invalid."); // from Express
  if (error instanceof Error && "expose" in error) return new HttpError(400, "The body must be JSON, of at most 100 kB."); // from Express
  console.error(error);
  if (error instanceof UnderWayError) return new HttpError(503, "Your payment is under way. We will finish it, and you pay only once.");
  return new HttpError(503, "Something went wrong on our side. Please try again.");
}

function reasonOf({ code, account, asked, available, cap, top_up_open }: RefusedError, isDisputed: boolean): HttpError {
  const needs = `The next step needs up to ${asked} credits`;
  const resume = "and send the run again to resume it.";
  switch (code) {
    case "insufficient_funds":
      if (isDisputed) return new HttpError(402, `${needs}, but your balance is ${available}. A payment was disputed, so please contact support.`);
      if (top_up_open) return new HttpError(402, `Auto-recharge is charging your card. Wait a moment, ${resume}`);
      return new HttpError(402, `${needs}, but your balance is ${available}. Add credits, ${resume}`);
    case "velocity_exceeded":
      return new HttpError(429, `${needs}, but this API key has ${available} of its ${cap?.limit} left this month. Raise its budget, ${resume}`);
    case "account_frozen":
      if (account?.startsWith("key-")) return new HttpError(401, "This API key is revoked.");
      return new HttpError(403, "Your account is suspended. Please contact support.");
    case "too_many_grants":
      return new HttpError(409, "You have too many unused packs. Please use one up first.");
    default:
      return new HttpError(409, `That is not possible (${code}).`);
  }
}
