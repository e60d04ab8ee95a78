// What only your staff and your processor's webhooks may do. No route of a customer leads here.
import type { Ballast } from "ballastdb";

/** Refuses new runs, and charges no card. Steps that are running are still charged. */
export async function suspend(ballast: Ballast, customer: string) {
  await ballast.setFrozen(customer, true, { suspended: true });
}

export async function unsuspend(ballast: Ballast, customer: string) {
  await ballast.setFrozen(customer, false);
}

/** Takes the credit back, and pauses auto-recharge. `payment` is a pack's payment, or a top-up's id. */
export async function bookDispute(ballast: Ballast, payment: string) {
  await ballast.chargeback({ payment, id: `dispute/${payment}` });
}

/** Ends the pause after a dispute, which may charge the card at once. */
export async function resume(ballast: Ballast, customer: string) {
  await ballast.setTopUpPolicy(customer, { resume: true });
}
