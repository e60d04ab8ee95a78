// Buys a pack. The browser keeps an order until its outcome is known, and all tabs repeat that order
// before they begin another. So a lost answer, a closed dialog or a reload never pays twice.
import { call, ServerError } from "./forms.js";
import { cardName } from "./sections.js";
import { byId, element, money, number } from "./view.js";

/** @import { Overview } from "../src/overview.js" */

/** @param {Overview} overview */
function openOrder({ customer, catalog }) {
  const [pack = "", order] = localStorage.getItem(`order/${customer}`)?.split("/") ?? [];
  return pack in catalog.packs ? { pack, order } : undefined;
}

/** @param {Overview} overview */
export function showPacks(overview) {
  const { packs, currency } = overview.catalog;
  const open = openOrder(overview);
  const offers = Object.entries(packs).filter(([name]) => !open || name === open.pack);
  const choices = offers.map(([name, { credits, price }]) => {
    const radio = Object.assign(document.createElement("input"), { type: "radio", name: "choice", value: `${name}/${price}` });
    radio.onchange = () => (byId("pay").textContent = open ? "Finish purchase" : `Pay ${money(price, currency)}`);
    return element("label", radio, element("b", `${number(credits)} credits`), element("span", money(price, currency)));
  });
  const unanswered = "Your last payment has no answer yet, and may have gone through. Finish that purchase first. You pay for it only once.";
  byId("packs-note").textContent = open ? unanswered : `${cardName(overview.card ?? "")}. Credits last for a year.`;
  byId("packs").replaceChildren(...choices);
  choices[0]?.click();
}

/** Returns the message for the customer. @param {Overview} overview @param {string} choice a pack and the price that was shown */
export async function buyPack(overview, choice) {
  const place = `order/${overview.customer}`;
  const [chosen, price] = choice.split("/");
  const open = openOrder(overview);
  const { pack, order } = open ?? { pack: chosen, order: crypto.randomUUID() };
  localStorage.setItem(place, `${pack}/${order}`);
  try {
    await call("POST", "/billing/packs", { pack, price, order });
    localStorage.removeItem(place);
    return open ? "Your purchase is complete, and you have paid once." : "Your credits are added.";
  } catch (error) {
    // A decline is final. Any other refusal of a repeat says nothing about the first try.
    const isUnpaid = error instanceof ServerError && (error.status === 402 || (error.status < 500 && !open));
    if (isUnpaid) localStorage.removeItem(place);
    if (open || !isUnpaid) showPacks(overview);
    throw error;
  }
}
