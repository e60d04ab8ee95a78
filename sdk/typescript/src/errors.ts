import { register } from "./brand.js";
import type { PreviewedTopUp, Problem, RefusingCap } from "./generated/types.js";

/** What an error is made from: a member's answer, or the library's own words in the same form. */
export type Details = Pick<Problem, "code" | "detail"> & Partial<Problem>;

/** The details that become properties of an error. */
const toldFields = [
  "status", "operation", "field", "account", "asked", "available", "attempt", "cap", "next_allowance_at", "oldest_sequence", "preview", "top_ups",
  "top_up_open",
  "refunded", "left", "left_charges",
] as const;

/**
 * The base of the library's errors. A call throws a {@link RefusedError}, a {@link NotDoneError} or
 * an {@link UnknownOutcomeError}. In the `error` of a Charge, the class gives only the reason, and
 * `uncharged` says how much is not booked.
 */
export class BallastError extends Error {
  static { register(this, "BallastError"); }

  /** For programs, such as `insufficient_funds`. */
  readonly code: string;
  /** The HTTP status, if a member answered. */
  declare readonly status?: number;
  /** The id of the change, if the call was one. */
  declare readonly id?: string;
  /** What is wrong in the request, or the operation for which a group was refused. */
  declare readonly field?: string;

  constructor(details: Details, options?: ErrorOptions) {
    super(details.detail, options);
    Object.defineProperty(this, "name", { value: new.target.name, writable: true, configurable: true });
    this.code = details.code;
    const own = this as Record<string, unknown>;
    for (const name of toldFields) {
      if (details[name] !== undefined) own[name === "operation" ? "id" : name] = details[name];
    }
  }
}

/**
 * The cluster has refused the change, which moved nothing. If `attempt` is set, a retry gets the same
 * answer: to try again, set `retry_refused`. Two calls can be refused in part: `refundReference`,
 * whose error has `refunded`, and a meter's charge for delivered work.
 */
export class RefusedError extends BallastError {
  static { register(this, "RefusedError"); }

  /** The account that refused. */
  declare readonly account?: string;
  /** The amount that was refused. */
  declare readonly asked?: string;
  /** The most that would have passed. */
  declare readonly available?: string;
  /** The attempt that was refused, from 1. */
  declare readonly attempt?: number;
  /** The cap that refused, and when it has room again. */
  declare readonly cap?: RefusingCap;
  /** If funds were lacking, when an allowance next brings credit that could pay. */
  declare readonly next_allowance_at?: string;
  /** True if the customer's card is about to be charged for a top-up. Ask the customer to wait instead of paying again. */
  declare readonly top_up_open?: boolean;
  /** True if a preview has thrown this error, so the refusal was not recorded. */
  declare readonly preview?: boolean;
  /** In a preview, the top-ups that the refusal would open. */
  declare readonly top_ups?: PreviewedTopUp[];
  /** What refundReference gave back before it was refused. */
  declare readonly refunded?: string;
  /** What refundReference has left to give back. A repeat with the same id tries that again. */
  declare readonly left?: string;
  /** The number of charges that `left` belongs to. */
  declare readonly left_charges?: number;
}

/** Nothing of this call took effect. An earlier call with the same id may have. */
export class NotDoneError extends BallastError {
  static { register(this, "NotDoneError"); }
}

/** The request is wrong, and `field` says where. */
export class InvalidRequestError extends NotDoneError {
  static { register(this, "InvalidRequestError"); }
}

/** The token is missing, wrong, expired or revoked. */
export class AuthenticationError extends NotDoneError {
  static { register(this, "AuthenticationError"); }
}

/** The token's role or ledgers do not allow the call. */
export class PermissionDeniedError extends NotDoneError {
  static { register(this, "PermissionDeniedError"); }
}

/** What the call names does not exist. */
export class NotFoundError extends NotDoneError {
  static { register(this, "NotFoundError"); }
}

/** The entries that the call needs are no longer kept. */
export class HistoryExpiredError extends NotDoneError {
  static { register(this, "HistoryExpiredError"); }

  /** The oldest entry that is kept. */
  declare readonly oldest_sequence?: number;
}

/** The cluster or the client could not serve the call, for example within its timeout. It is safe to call again. */
export class UnavailableError extends NotDoneError {
  static { register(this, "UnavailableError"); }
}

/**
 * The change may have taken effect, or may yet. Call again with the same `id`, or look the id up
 * with `getOperation`. Only a repeat finishes `refundReference`. Never use a new id. `cause` is how
 * the last try failed.
 */
export class UnknownOutcomeError extends BallastError {
  static { register(this, "UnknownOutcomeError"); }
}

/**
 * A charge or a queued refund has no answer, and is on no disk. The client sends it only until the
 * process ends, or until this error leaves the function of its hold. If you deliver the work, store
 * `request`, and pass it to `repeatCharge`. Never give the job a new id.
 */
export class PendingChargeError extends UnknownOutcomeError {
  static { register(this, "PendingChargeError"); }

  /** The whole charge as text. */
  readonly request: string;

  constructor(details: Details, request: string, options?: ErrorOptions) {
    super({ ...details, detail: `${details.detail} The request is: ${request}` }, options); // so that a log is enough to repeat it
    this.request = request;
  }
}

/** A request that claims to come from Ballast is not signed with your secret. Answer 401. */
export class SignatureError extends BallastError {
  static { register(this, "SignatureError"); }
}
