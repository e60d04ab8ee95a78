// Packs. An order is recorded before the card is charged, so the server can finish it without the browser. It is these labels:
//   pack        "paying" until the order's outcome is known
//   pack_terms  the credits, the price and the card that the customer has agreed to
//   pack_order  the number of that order, or else of the next one. It goes up when an order ends
//   pack_paid   the number of the last order that was paid
import { type Account, RefusedError } from "ballastdb";
import { currency, ledger, packLasts, type PackName, packs } from "./catalog.ts";
import { HttpError } from "./input.ts";
import { withLock } from "./lock.ts";
import type { SendMail } from "./mails.ts";
import { cardOf, DeclineError, mayBeInFlight, pay, type Shop, UnderWayError } from "./payments.ts";
import { forCustomer } from "./refusals.ts";

type Terms = Record<"credits" | "price" | "card", string>;

const termsOf = ({ labels }: Account) => JSON.parse(labels!.pack_terms!) as Terms;

export function purchaseOf({ labels = {} }: Account) {
  return { paying: labels.pack === "paying", order: Number(labels.pack_order ?? 1), lastPaid: Number(labels.pack_paid ?? 0) };
}

/**
 * The page sends the order's number and the card that it has shown. So a repeat never pays twice, from any tab or device.
 * Returns whether an earlier request had placed the order.
 */
export function buyPack(shop: Shop, account: string, name: PackName, order: number, shownCard?: string): Promise<boolean> {
  return withLock(`purchase/${account}`, async () => {
    const customer = await shop.ballast.getAccount(account);
    const purchase = purchaseOf(customer);
    if (order <= purchase.lastPaid) return true;
    if (order !== purchase.order) throw new HttpError(409, "Your last order has ended without a payment. Please try again.");
    if (purchase.paying) {
      const { credits, price } = termsOf(customer);
      const isSamePack = credits === packs[name].credits && price === packs[name].price;
      if (!isSamePack) throw new HttpError(409, `Your order of ${credits} credits is under way. Please wait until it has ended.`);
    } else {
      const terms: Terms = { ...packs[name], card: await cardOf(shop.ballast, account, shownCard) };
      await shop.ballast.setLabels(account, { labels: { pack: "paying", pack_terms: JSON.stringify(terms) } });
    }
    const refusal = await collect(shop, account);
    if (refusal) throw refusal;
    return purchase.paying;
  });
}

/** Run this every minute. It finishes the orders whose outcome is unknown. */
export async function finishPurchases(shop: Shop, sendMail: SendMail) {
  for await (const { id } of shop.ballast.listAccounts({ ledger, labels: { pack: "paying" } })) {
    await finishPurchase(shop, sendMail, id).catch((error: unknown) => console.error(`Cannot finish the purchase of ${id}:`, error));
  }
}

/** If the order ends without a payment, it tells the customer. */
export async function finishPurchase(shop: Shop, sendMail: SendMail, account: string) {
  const refusal = await withLock(`purchase/${account}`, () => collect(shop, account));
  const to = refusal && (await shop.ballast.getAccount(account)).labels?.email;
  if (to) await sendMail({ to, text: `Your order of credits has failed, and nothing was charged. ${refusal.message}` });
}

/** Returns why it has ended the order without a payment, if it has. */
async function collect(shop: Shop, account: string): Promise<HttpError | undefined> {
  const { ballast } = shop;
  const customer = await ballast.getAccount(account);
  const { paying, order } = purchaseOf(customer);
  if (!paying) return;
  const { credits, price, card } = termsOf(customer);
  const pack = { create_grant: { account, amount: credits, price, currency, expires_in: packLasts, warn: "14d" } };
  const end = (labels = {}) => ({ set_labels: { account, labels: { ...labels, pack_order: String(order + 1) }, remove: ["pack", "pack_terms"] } });
  const goods = [pack, end({ pack_paid: String(order) })];

  const wasInFlight = await mayBeInFlight(shop, account, `pack/${order}`);
  let payment: string;
  try {
    payment = await pay(shop, account, `pack/${order}`, price, goods, card);
  } catch (error) {
    if (!(error instanceof HttpError || error instanceof RefusedError)) throw error;
    if (wasInFlight && !(error instanceof DeclineError)) throw new UnderWayError(error); // only a decline proves that nothing is charged
    await ballast.submitGroup([end()]);
    return forCustomer(error);
  }
  // The grant gets the payment's id. So one payment makes one grant, and a dispute finds it.
  // Without `retry_refused`, a repeat would get an earlier refusal again, although the pack is paid.
  await ballast.submitGroup(goods, { id: payment, retry_refused: true }).catch((error: unknown) => {
    if (!(error instanceof RefusedError)) throw new UnderWayError(error);
    throw new HttpError(503, `You have paid, but we cannot add the credits yet. ${forCustomer(error).message}`);
  });
}
