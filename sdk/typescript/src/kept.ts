// A bill in a client's queue.
import { type Bill, type Charge, outcome } from "./charge.js";
import type { Cluster } from "./cluster.js";
import { UnavailableError } from "./errors.js";
import type { AppliedAmount } from "./generated/types.js";
import type { Origin } from "./owner.js";
import type { RefundWait } from "./refund.js";

/** A bill, and what has become of it so far. */
export class Kept {
  since = Date.now();
  applied?: AppliedAmount;
  file?: string;
  /** The client wrote the file before it knew its cluster's id. */
  lacksClusterId = false;
  /** What the file says about its cluster, if another process wrote the file. */
  origin?: Origin;
  /** Its caller still waits, and can call again with another cost. */
  isCorrectable = false;
  /** Its cost was wrong. Nothing was booked, and its caller gets the error. */
  isRejected = false;
  /** Its caller has gone on, so the queue sends it. */
  isDeferred = false;
  /** Ends the queue's tries. */
  tries?: AbortController;
  /** It has no file, and the log has its request. */
  isLogged = false;
  /** It has no file, and `onUncharged` has got its request. */
  isReported = false;
  wait?: RefundWait;
  #charge: Charge | undefined;

  /** The bill is booked in no other cluster. */
  constructor(
    readonly bill: Bill,
    readonly cluster: Cluster,
  ) {}

  get isPending(): boolean {
    return this.#charge?.pending ?? true;
  }

  /** The outcome before the first answer is made only on demand, because its error costs a stack trace. */
  get charge(): Charge {
    return (this.#charge ??= outcome(this.bill, { pending: true, error: silence(this.bill) }));
  }

  set charge(charge: Charge) {
    this.#charge = charge;
  }
}

export function silence({ id }: Bill): UnavailableError {
  return new UnavailableError({ code: "unavailable", detail: "The cluster has not answered yet.", operation: id });
}
