// Turns Ballast's webhooks into mails. Give `mailedKinds` to `ballast sink webhook --kind`.
import type { Account, Ballast, WebhookEvent } from "ballastdb";
import { planPriority } from "./catalog.ts";
import { withLock } from "./lock.ts";
import type { Store } from "./store.ts";

export const mailedKinds = "low_balance,grant_ending,grant_expired,cap_alert,top_up_succeeded,top_up_declined,chargeback";

export type SendMail = (mail: { to: string; text: string }) => Promise<void>;

/** An event may arrive twice, even while its first delivery is still being handled. */
export async function mailEvent(ballast: Ballast, store: Store, send: SendMail, event: WebhookEvent) {
  await withLock(`mail/${event.id}`, () => mailOnce(ballast, store, send, event));
}

async function mailOnce(ballast: Ballast, store: Store, send: SendMail, event: WebhookEvent) {
  if (await store.get(["mail", event.id])) return;
  const account = await ballast.getAccount(event.data.account!);
  const customer = account.parent ? await ballast.getAccount(account.parent) : account;
  const to = customer.labels?.email;
  const text = textOf(event, account);
  if (!to || !text) return;
  await send({ to, text }); // if this throws, the event comes again
  await store.add(["mail", event.id], true);
}

function textOf({ type, data }: WebhookEvent, account: Account): string | undefined {
  switch (type) {
    case "low_balance":
      if (data.low_balance?.available.startsWith("-")) return `You owe ${data.low_balance.available.slice(1)} credits.`;
      return `You have only ${data.low_balance?.available} credits left.`;
    case "grant_ending":
      return `${data.grant?.left} of your credits expire on ${data.grant?.expires_at?.slice(0, 10)}.`;
    case "grant_expired":
      if (data.grant?.priority === planPriority && !data.grant.free) return; // the plan's credit ends every month
      if (data.due_time !== data.grant?.expires_at) return; // a refund has returned credit to a grant that had ended
      return `${data.amount} of your credits have expired.`;
    case "cap_alert":
      return `The API key "${account.labels?.name}" has used ${data.alert?.used} of its ${data.alert?.cap.limit} credits for this month.`;
    case "top_up_succeeded":
      return `Auto-recharge has added ${data.amount} credits for ${data.top_up?.price} ${data.top_up?.currency}.`;
    case "top_up_declined":
      if (data.top_up?.final) return "Your card was declined, and we will not try it again. Please give us another card.";
      return "Your card was declined, so auto-recharge has added nothing. Please check your card.";
    case "chargeback":
      return (
        `A payment of ${data.chargeback?.amount} ${data.chargeback?.currency} was disputed, so we have taken back ${data.amount} credits. ` +
        "We charge no card, and renew no plan. Please contact support."
      );
  }
}
