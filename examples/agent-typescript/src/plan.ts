// The monthly plan. Each month is paid first, and is then a grant with the payment's id. The plan is three labels:
//   plan        "active" while it renews, or "declined"
//   paid_until  when the next payment is due
//   plan_order  the key of the next payment. It changes only when that payment's outcome is known
import { randomUUID } from "node:crypto";
import { type Account, RefusedError } from "ballastdb";
import { currency, ledger, plan, planPriority } from "./catalog.js";
import { HttpError } from "./input.js";
import { withLock } from "./lock.js";
import type { SendMail } from "./mails.js";
import { cardOf, DeclineError, pay, type Shop } from "./payments.js";
import { forCustomer } from "./refusals.js";

/** A month's credit lasts this much longer, so that no run is refused and no recharge starts while the next month is collected. */
const graceMs = 60 * 60 * 1000;

export function planOf({ labels = {} }: Account, now: string) {
  const active = labels.plan === "active";
  const paidUntil = Date.parse(labels.paid_until ?? now) > Date.parse(now) ? labels.paid_until : undefined;
  return { active, paidUntil, due: active && !paidUntil, declined: labels.plan === "declined" };
}

/** A repeat costs nothing, and neither does a return within a month that is paid. If the answer is lost, `renewPlans` finishes the purchase. */
export async function subscribe(shop: Shop, account: string) {
  await withLock(`purchase/${account}`, async () => {
    await cardOf(shop.ballast, account);
    const { labels } = await shop.ballast.getAccount(account);
    await shop.ballast.setLabels(account, { labels: { plan: "active", plan_order: labels?.plan_order ?? randomUUID() } });
    await collect(shop, account);
  });
}

/** Ends the renewals, as a part of a group. The customer keeps this month's credit until it expires. */
export const stopPlan = (account: string) => ({ set_labels: { account, remove: ["plan"] } });

export async function cancelPlan({ ballast }: Shop, account: string) {
  await withLock(`purchase/${account}`, async () => {
    const { due } = planOf(await ballast.getAccount(account), (await ballast.getClock()).time);
    if (due) throw new HttpError(409, "This month's payment is under way. Please try again in a minute."); // the card may have paid
    await ballast.submitGroup([stopPlan(account)]);
  });
}

/** Run this every minute. It collects the months that are due. If an outcome is unknown, the next run asks again. */
export async function renewPlans(shop: Shop, sendMail: SendMail) {
  const { time: now } = await shop.ballast.getClock();
  const renew = ({ id, labels }: Account) =>
    withLock(`purchase/${id}`, () => collect(shop, id)).catch(async (error: unknown) => {
      if (!(error instanceof PlanStopped)) throw error;
      if (labels?.email) await sendMail({ to: labels.email, text: `Your ${plan.name} plan has stopped. ${error.message}` });
    });
  for await (const account of shop.ballast.listAccounts({ ledger, labels: { plan: "active" } })) {
    if (planOf(account, now).due) await renew(account).catch((error: unknown) => console.error(`Cannot renew ${account.id}:`, error));
  }
}

class PlanStopped extends HttpError {}

async function collect(shop: Shop, account: string) {
  const { ballast } = shop;
  const [{ time: now }, customer] = await Promise.all([ballast.getClock(), ballast.getAccount(account)]);
  if (!planOf(customer, now).due) return;
  const { paid_until = now, plan_order } = customer.labels!;
  const end = new Date(Date.parse(now) - Date.parse(paid_until) < graceMs ? paid_until : now); // nobody pays for time without credit
  end.setUTCMonth(end.getUTCMonth() + 1); // a month that begins on 31 January ends on 3 March
  const terms = { price: plan.price, currency, priority: planPriority, expires_at: new Date(end.getTime() + graceMs), reference: "plan" };
  const month = { create_grant: { account, amount: plan.credits, ...terms } };

  const payment = await pay(shop, account, `plan/${plan_order}`, plan.price, month).catch(async (error: unknown) => {
    if (!(error instanceof HttpError || error instanceof RefusedError)) throw error;
    const declined = { set_labels: { account, labels: { plan: "declined" }, remove: ["plan_order"] } };
    await ballast.submitGroup([error instanceof DeclineError ? declined : stopPlan(account)]);
    const { status, message } = forCustomer(error);
    throw new PlanStopped(status, message);
  });
  const next = { set_labels: { account, labels: { paid_until: end.toISOString(), plan_order: randomUUID() } } };
  await ballast.submitGroup([month, next], { id: payment, retry_refused: true }); // the first operation gets the group's id
}
