// The dialog that subscribes. It sends the terms that it shows, and the server refuses them if they are out of date.
import { call, openForm, showTerms } from "./forms.js";
import { cardName } from "./sections.js";
import { byId, longDate, money, number } from "./view.js";

/** @import { Overview } from "../src/overview.js" */

let shown = {};

/** @param {Overview} overview */
export function open(overview) {
  update(overview);
  openForm("subscribe");
}

/** @param {Overview} overview */
export function update({ plan: { paidUntil }, card = "", catalog: { plan, currency } }) {
  shown = { credits: plan.credits, price: plan.price, card, start: paidUntil ?? "today" };
  const offer = `You get ${number(plan.credits)} credits a month for ${money(plan.price, currency)}`;
  byId("subscribe-title").textContent = `Subscribe to ${plan.name}?`;
  showTerms("subscribe-note", `${offer}, starting ${paidUntil ? longDate(paidUntil) : "today"}. ${cardName(card)}.`);
}

const active = "Your plan is active.";

/** Says what has become of the subscription, if it was made here or anywhere else. @param {Overview} overview */
export function outcomeOf({ plan }) {
  if (plan.due) return "Your payment is under way.";
  return plan.active ? active : undefined;
}

/** Returns the message for the customer. */
export async function pay() {
  await call("PUT", "/billing/plan", shown);
  return active;
}
