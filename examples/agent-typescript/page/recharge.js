// The form for auto-recharge. It sends only names from the catalog, and the server checks them.
import { byId, counted, formById, money, number } from "./view.js";

/** @import { Overview } from "../src/overview.js" */

const form = formById("recharge");
const toggle = /** @type {HTMLInputElement} */ (form.elements.namedItem("on"));
/** @param {string} name */
const select = (name) => /** @type {HTMLSelectElement} */ (form.elements.namedItem(name));

/** Shows the saved terms, which discards the customer's edits. @param {Overview} overview */
export function fillRecharge({ recharge: { terms }, catalog: { packs, currency, rechargeThresholds, rechargeLimits } }) {
  const packOptions = Object.entries(packs).map(([name, { credits, price }]) =>
    option(`${number(credits)} credits for ${money(price, currency)}`, name, credits === terms?.credits),
  );
  const [threshold, limit] = terms ? [terms.threshold, String(terms.limit)] : ["250", "3"];
  toggle.checked = terms !== undefined;
  select("pack").replaceChildren(...packOptions);
  select("threshold").replaceChildren(...rechargeThresholds.map((value) => option(`${value} credits`, value, value === threshold)));
  select("limit").replaceChildren(...rechargeLimits.map((value) => option(counted(Number(value), "time"), value, value === limit)));
}

/** Says what the form's terms can cost, before the customer saves them. @param {Overview} overview */
export function explainRecharge(overview) {
  /** @type {HTMLFieldSetElement} */ (byId("recharge-terms")).disabled = !toggle.checked;
  byId("recharge-summary").textContent = summaryOf(overview);
}

/** A switch looks as if it acted at once, so say that it has not. @param {boolean} isUnsaved */
export function markUnsaved(isUnsaved) {
  byId("unsaved").hidden = !isUnsaved;
  byId("save-recharge").classList.toggle("primary", isUnsaved);
}

/** @param {Overview} overview */
function summaryOf({ catalog: { packs, currency }, balance, recharge, suspended }) {
  if (!toggle.checked) return "Runs stop when your credits are used up.";
  if (recharge.paused || suspended) return "Your card is not charged until our support has lifted the pause.";
  const { price } = packs[/** @type {keyof typeof packs} */ (select("pack").value)];
  const most = `With these terms, you pay at most ${money(Number(price) * Number(select("limit").value), currency)} in 30 days.`;
  const isBelow = Number(balance) < Number(select("threshold").value);
  return isBelow ? `${most} You are below the threshold, so your card may be charged at once.` : most;
}

/** @param {string} text @param {string} value @param {boolean} isSelected */
const option = (text, value, isSelected) => new Option(text, value, isSelected, isSelected);
