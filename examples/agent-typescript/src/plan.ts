// The monthly plan. Each month is paid first, and is then a grant with the payment's id. The plan is these labels:
//   plan          "active" while it renews, "stopping" until we know whether its last payment was made, or "declined"
//   plan_price    the price that the customer has agreed to. A change of the catalog reaches only new subscribers
//   plan_credits  what that price buys
//   plan_card     the card that the customer has agreed to, until her first month is paid. Renewals use her present card
//   paid_until    when the next payment is due
//   paid_by       the payment of the current month
//   plan_day      the day of the month on which it renews
//   plan_order    the number of the next payment. It goes up only when that payment's outcome is known
import { type Account, ExceedsPaymentError, RefusedError } from "ballastdb";
import { currency, ledger, plan, planPriority } from "./catalog.ts";
import { HttpError } from "./input.ts";
import { withLock } from "./lock.ts";
import type { SendMail } from "./mails.ts";
import { cardOf, DeclineError, mayBeInFlight, pay, type Shop } from "./payments.ts";
import { forCustomer } from "./refusals.ts";

/** A month's credit lasts this much longer, so that no run is refused and no recharge starts while the next month is collected. */
const graceMs = 60 * 60 * 1000;
/** The page announces a declined renewal for this long. */
const noticeMs = 30 * 24 * 60 * 60 * 1000;

export function planOf({ labels = {} }: Account, now: string) {
  const active = labels.plan === "active";
  const paidUntil = Date.parse(labels.paid_until ?? now) > Date.parse(now) ? labels.paid_until : undefined;
  const declined = labels.plan === "declined";
  const lapsed = declined && Date.parse(now) - Date.parse(labels.paid_until ?? "") < noticeMs;
  const { plan_price: price = plan.price, plan_credits: credits = plan.credits } = labels;
  return { active, paidUntil, due: active && !paidUntil, declined, lapsed, price, credits };
}

/** A repeat costs nothing, and neither does a return within a month that is paid. If the answer is lost, `renewPlans` finishes the purchase. */
export async function subscribe(shop: Shop, account: string, shown: { card?: string; start?: string } = {}) {
  const { ballast } = shop;
  await withLock(`purchase/${account}`, async () => {
    const card = await cardOf(ballast, account, shown.card);
    if ((await ballast.getAccount(account)).labels?.plan !== "active") {
      await collect(shop, account); // an earlier subscription ends on its own terms
      const { paidUntil: start = "today" } = planOf(await ballast.getAccount(account), (await ballast.getClock()).time);
      if ((shown.start ?? start) !== start) throw new HttpError(409, "The starting date has changed. Please check it, and try again.");
      const labels = { plan: "active", plan_price: plan.price, plan_credits: plan.credits };
      await ballast.setLabels(account, start === "today" ? { labels: { ...labels, plan_card: card } } : { labels, remove: ["plan_card"] });
    }
    const refusal = await collect(shop, account);
    if (refusal) throw refusal;
  });
}

/** Ends the renewals, as a part of a group. The customer keeps this month's credit until it expires. */
export const stopPlan = (account: string) => ({ set_labels: { account, labels: { plan: "stopping" } } });

export async function cancelPlan({ ballast }: Shop, account: string) {
  await withLock(`purchase/${account}`, () => ballast.submitGroup([stopPlan(account)]));
}

/** Run this every minute. It collects the months that are due. If an outcome is unknown, the next run asks again. */
export async function renewPlans(shop: Shop, sendMail: SendMail) {
  const { time: now } = await shop.ballast.getClock();
  for (const state of ["active", "stopping"]) {
    for await (const account of shop.ballast.listAccounts({ ledger, labels: { plan: state } })) {
      if (state === "active" && !account.frozen && !planOf(account, now).due) continue;
      await reviewPlan(shop, sendMail, account.id).catch((error: unknown) => console.error(`Cannot renew ${account.id}:`, error));
    }
  }
}

/** Collects a month that is due. If the card cannot be charged, it stops the plan, and tells the customer. */
export async function reviewPlan(shop: Shop, sendMail: SendMail, account: string) {
  const refusal = await withLock(`purchase/${account}`, () => collect(shop, account));
  const to = refusal && (await shop.ballast.getAccount(account)).labels?.email;
  if (to) await sendMail({ to, text: `Your ${plan.name} plan has stopped. ${refusal.message}` });
}

/** Returns why it has stopped the plan, if it has. */
async function collect(shop: Shop, account: string): Promise<HttpError | undefined> {
  const { ballast } = shop;
  const [{ time: now }, customer] = await Promise.all([ballast.getClock(), ballast.getAccount(account)]);
  const { active, paidUntil, due, price, credits } = planOf(customer, now);
  const { plan: state, plan_card, paid_until, paid_by, plan_day, plan_order = "1" } = customer.labels ?? {};
  const [order, nextOrder] = [`plan/${plan_order}`, String(Number(plan_order) + 1)];
  const { end, day } = nextMonth(now, paid_until, plan_day);
  const terms = { price, currency, priority: planPriority, expires_at: new Date(end.getTime() + graceMs), reference: "plan" };
  const labels = { paid_until: end.toISOString(), plan_day: String(day), plan_order: nextOrder };
  const month = (payment: string) => [
    { create_grant: { account, amount: credits, ...terms } },
    { set_labels: { account, labels: { ...labels, paid_by: payment }, remove: ["plan_card"] } },
  ];

  let payment: string | undefined;
  try {
    if (due) payment = await pay(shop, account, order, price, month("not yet known"), plan_card);
    else if (active) await cardOf(ballast, account);
  } catch (error) {
    if (!(error instanceof HttpError || error instanceof RefusedError)) throw error;
    const declined = { set_labels: { account, labels: { plan: "declined", plan_order: nextOrder } } };
    await ballast.submitGroup([error instanceof DeclineError ? declined : stopPlan(account)]);
    return forCustomer(error);
  }
  const wasInFlight = state === "stopping" && (await mayBeInFlight(shop, account, order));
  if (state === "stopping") payment = await shop.findPayment(account, `${account}/${order}`);
  if (payment) {
    await ballast.preview(month(payment)); // a refusal of the group would bind the payment's id to these dates, and a later try has others
    await ballast.submitGroup(month(payment), { id: payment, retry_refused: true }); // the grant gets the group's id
  } else if (!active && paidUntil && paid_by && (await hasGoneBack(shop, paid_by))) {
    await ballast.setLabels(account, { remove: ["paid_until"] });
  }
  if (state === "stopping" && (payment || !wasInFlight)) {
    // The order ends with the plan. A payment that still arrives for it is refunded, and must not pay for a later month.
    await ballast.setLabels(account, { labels: { plan_order: nextOrder }, remove: ["plan"] });
  }
}

/** Reports whether disputes or refunds have taken all of a payment, so that nothing is left to charge back. */
async function hasGoneBack({ ballast }: Shop, payment: string) {
  try {
    await ballast.preview([{ chargeback: { payment } }]);
    return false;
  } catch (error) {
    if (!(error instanceof RefusedError)) throw error;
    return error instanceof ExceedsPaymentError;
  }
}

/** A plan that begins on 31 January renews on 28 February and on 31 March. After a gap, it begins anew, so nobody pays for time without credit. */
function nextMonth(now: string, paidUntil = now, planDay?: string) {
  const goesOn = Date.parse(now) - Date.parse(paidUntil) < graceMs;
  const end = new Date(goesOn ? paidUntil : now);
  const day = goesOn && planDay ? Number(planDay) : end.getUTCDate();
  end.setUTCMonth(end.getUTCMonth() + 2, 0); // the last day of the next month
  end.setUTCDate(Math.min(day, end.getUTCDate()));
  return { end, day };
}
