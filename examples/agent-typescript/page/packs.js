// The dialog that buys a pack. It sends the order's number with what it shows, and the server pays each number once.
import { call, openForm, showTerms } from "./forms.js";
import { cardName } from "./sections.js";
import { byId, element, money, number } from "./view.js";

/** @import { Overview } from "../src/overview.js" */

let shown = { order: 0, card: "" };

/** @param {Overview} overview */
export function open(overview) {
  const { packs, currency } = overview.catalog;
  const choices = Object.entries(packs).map(([name, { credits, price }]) => {
    const radio = Object.assign(document.createElement("input"), { type: "radio", name: "choice", value: `${name}/${credits}/${price}` });
    radio.onchange = () => (byId("pay").textContent = `Pay ${money(price, currency)}`);
    return element("label", radio, element("b", `${number(credits)} credits`), element("span", money(price, currency)));
  });
  byId("packs").replaceChildren(...choices);
  choices[0]?.click();
  update(overview);
  openForm("buy");
}

/** @param {Overview} overview */
export function update({ purchase: { order }, card = "" }) {
  shown = { order, card };
  showTerms("packs-note", `${cardName(card)}. Credits last for a year.`);
}

const complete = "Your purchase is complete, and you have paid once.";

/** Says what has become of the dialog's order, if it was placed here or anywhere else. @param {Overview} overview */
export function outcomeOf({ purchase }) {
  if (purchase.lastPaid >= shown.order) return complete;
  return purchase.paying ? "Your payment is under way." : undefined;
}

/** Returns the message for the customer. @param {Record<string, FormDataEntryValue>} fields */
export async function pay({ choice }) {
  const [pack, credits, price] = /** @type {string} */ (choice).split("/");
  const { repeated } = /** @type {{ repeated: boolean }} */ (await call("POST", "/billing/packs", { pack, credits, price, ...shown }));
  return repeated ? complete : "Your credits are added.";
}
