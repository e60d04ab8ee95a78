// What only your staff and your processor's webhooks may do. No route of a customer leads here.
import type { Ballast } from "ballastdb";
import { readAutoRecharge } from "./customers.js";

/** Refuses new runs, and charges no card. Steps that are running are still charged. */
export async function suspend(ballast: Ballast, customer: string) {
  await ballast.setFrozen(customer, true, { suspended: true });
}

export async function unsuspend(ballast: Ballast, customer: string) {
  await ballast.setFrozen(customer, false);
}

/** Takes the credit back, and pauses auto-recharge. `payment` is a pack's payment, a top-up's id, or the id of a plan's grant. */
export async function bookDispute(ballast: Ballast, payment: string) {
  await ballast.chargeback({ payment, id: `dispute/${payment}` });
}

/** Ends the pause after a dispute or a refund, which may charge the card at once. */
export async function resume(ballast: Ballast, customer: string) {
  await ballast.setLabels(customer, { remove: ["paused"] });
  if ((await readAutoRecharge(ballast, customer))?.paused) await ballast.setTopUpPolicy(customer, { resume: true });
}
