// What only your staff and your processor's webhooks may do. No route of a customer leads here.
import { type Ballast, ExceedsPaymentError, FinalDeclineError, UnknownTopUpError } from "ballastdb";
import { stopPlan } from "./plan.ts";

/** Refuses new runs, stops the plan, and charges no card. Steps that are running are still charged. */
export async function suspend(ballast: Ballast, customer: string) {
  await ballast.submitGroup([{ set_frozen: { account: customer, frozen: true, suspended: true } }, stopPlan(customer)]);
}

export async function unsuspend(ballast: Ballast, customer: string) {
  await ballast.setFrozen(customer, false);
}

/** Takes the credit back, and stops the plan. No card is charged until `resume`. `payment` is a payment from `checkout`, or a top-up's id. */
export async function bookDispute(ballast: Ballast, payment: string) {
  const { account } = await ballast.getGrant(payment);
  const operations = [{ chargeback: { payment, reference: "dispute" } }, stopPlan(account)];
  await ballast.submitGroup(operations, { id: `dispute/${payment}` }).catch(async (error: unknown) => {
    if (!(error instanceof ExceedsPaymentError)) throw error;
    // The payment was refunded, so there is no chargeback that would protect the card.
    const protection = [{ set_labels: { account, labels: { disputed: "yes" } } }, { set_top_up_policy: { account, off: true } }];
    await ballast.submitGroup([...protection, stopPlan(account)], { id: `disputed/${payment}` });
  });
}

/** Ends the pause after a dispute or a refund. Auto-recharge may charge the card at once. The customer subscribes again by herself. */
export async function resume(ballast: Ballast, customer: string) {
  await ballast.setLabels(customer, { remove: ["disputed"] });
  await ballast.setTopUpPolicy(customer, { resume: true }).catch((error: unknown) => {
    // Auto-recharge is not paused. It is off, or it needs another card.
    if (!(error instanceof UnknownTopUpError || error instanceof FinalDeclineError)) throw error;
  });
}
