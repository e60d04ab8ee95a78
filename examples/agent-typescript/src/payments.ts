// Every payment that this server asks for goes through `pay`. Ballast guards auto-recharge by itself.
import { type Account, type Ballast, type GroupOperation, NotFoundError, RefusedError } from "ballastdb";
import { HttpError } from "./input.ts";
import type { Store } from "./store.ts";

/**
 * Takes a payment, once for each key, and returns the processor's id of the payment. It throws a
 * DeclineError if the card is declined. After any other error, the card may have been charged.
 */
export type Checkout = (payment: { account: string; key: string; card: string; price: string }) => Promise<string>;

export class DeclineError extends HttpError {
  constructor() {
    super(402, "Your card was declined.");
  }
}

/** A payment has no answer yet. The job that runs every minute finishes it. */
export class UnderWayError extends Error {
  constructor(cause: unknown) {
    super(`A payment is under way: ${String(cause)}`, { cause });
  }
}

export interface Shop {
  ballast: Ballast;
  store: Store;
  checkout: Checkout;
  /** Returns the id of the payment that has succeeded with this key, and charges nothing. It throws while that payment is pending. */
  findPayment: (account: string, key: string) => Promise<string | undefined>;
}

/** Pays for `goods`, once for each order, and returns the payment's id. The caller then books the goods with that id. */
export async function pay(shop: Shop, account: string, order: string, price: string, goods: GroupOperation[], agreedCard?: string) {
  const key = `${account}/${order}`;
  try {
    const earlier = await shop.findPayment(account, key); // `checkout` would charge again if the processor has forgotten the key, as Stripe does after a day
    if (earlier) return earlier;
    const card = await cardOf(shop.ballast, account, agreedCard);
    await shop.ballast.preview(goods); // a refusal must come before the payment
    await shop.store.set(["checkout", key], (await shop.ballast.getClock()).time);
    return await shop.checkout({ account, key, card, price });
  } catch (error) {
    throw error instanceof HttpError || error instanceof RefusedError ? error : new UnderWayError(error);
  }
}

/** A request that has timed out can still reach the processor for this long. */
const inFlightMs = 10 * 60 * 1000;

/** Reports whether the order's last request to the processor may still become a payment. Ask this before you look for the payment. */
export async function mayBeInFlight({ ballast, store }: Shop, account: string, order: string) {
  const sent = await store.get<string>(["checkout", `${account}/${order}`]);
  return sent !== undefined && Date.parse((await ballast.getClock()).time) - Date.parse(sent) < inFlightMs;
}

/** Returns the card to charge, or says why no card may be charged. If the customer has agreed to one card, no other is charged. */
export async function cardOf(ballast: Ballast, account: string, agreedCard?: string): Promise<string> {
  const [customer, recharge] = await Promise.all([ballast.getAccount(account), readAutoRecharge(ballast, account)]);
  if (customer.frozen) throw new HttpError(403, "Your account is suspended. Please contact support.");
  if (isDisputed(customer, recharge)) throw new HttpError(403, "A payment was disputed, so we charge no card. Please contact support.");
  if (!customer.labels?.card) throw new HttpError(400, "Add a card first.");
  if (agreedCard && agreedCard !== customer.labels.card) throw new HttpError(409, "Your card has changed. Please check it, and try again.");
  return customer.labels.card;
}

/** The label stands for a dispute that had nothing to charge back. */
export const isDisputed = ({ labels }: Account, recharge?: { paused_by?: string }) => recharge?.paused_by === "chargeback" || labels?.disputed === "yes";

/** A dispute shows here as a pause, even if the customer has never used auto-recharge. */
export const readAutoRecharge = (ballast: Ballast, account: string) =>
  ballast.getTopUpPolicy(account).catch((error: unknown) => {
    if (!(error instanceof NotFoundError)) throw error;
    return undefined;
  });
