// The form for auto-recharge. It sends only names from the catalog, and the server checks them.
import { byId, counted, formById, money, number } from "./view.js";

/** @import { Overview } from "../src/overview.js" */

const form = formById("recharge");
const toggle = /** @type {HTMLInputElement} */ (form.elements.namedItem("on"));
/** @param {string} name */
const select = (name) => /** @type {HTMLSelectElement} */ (form.elements.namedItem(name));

let isUnsaved = false;
/** The packs in the form. While it has edits, the catalog may have newer ones. @type {Overview["catalog"]["packs"]} */
let shownPacks;

/** A switch looks as if it acted at once, so say that it has not. @param {Overview} overview @param {boolean} hasEdits */
export function markUnsaved(overview, hasEdits) {
  isUnsaved = hasEdits;
  showRecharge(overview);
}

/** Shows the saved terms. If the form has other terms, a sentence says what is in force. @param {Overview} overview */
export function showRecharge(overview) {
  if (!isUnsaved) fill(overview);
  /** @type {HTMLFieldSetElement} */ (byId("recharge-terms")).disabled = !toggle.checked;
  const isComplete = form.checkValidity();
  byId("recharge-declined").hidden = !(overview.recharge.terms && overview.recharge.declined); // on a phone, the notices are far above
  byId("recharge-summary").textContent = isComplete ? summaryOf(overview) : "";
  byId("in-force").textContent = `${isUnsaved ? "This takes effect when you save it. " : ""}${inForce(overview)}`;
  byId("in-force").hidden = isComplete && !isUnsaved;
  byId("save-recharge").classList.toggle("primary", isUnsaved);
}

export const shownOffer = () => shownPacks[/** @type {keyof typeof shownPacks} */ (select("pack").value)];

/** A saved term that the catalog does not have leaves its field empty. @param {Overview} overview */
function fill({ recharge: { terms }, catalog: { packs, currency, rechargeThresholds, rechargeLimits } }) {
  shownPacks = packs;
  const offers = Object.entries(packs);
  toggle.checked = terms !== undefined;
  select("pack").replaceChildren(...offers.map(([name, { credits, price }]) => new Option(offerOf(credits, price, currency), name)));
  select("threshold").replaceChildren(...rechargeThresholds.map((value) => new Option(`${value} credits`, value)));
  select("limit").replaceChildren(...rechargeLimits.map((value) => new Option(counted(Number(value), "time"), value)));
  if (terms) select("pack").selectedIndex = offers.findIndex(([, { credits, price }]) => credits === terms.credits && price === terms.price);
  select("threshold").value = terms?.threshold ?? "250";
  select("limit").value = terms ? String(terms.limit) : "3";
}

/** @param {Overview} overview */
function inForce({ recharge: { terms }, catalog: { currency } }) {
  if (!terms) return "At present, auto-recharge is off.";
  const offer = offerOf(terms.credits ?? "0", terms.price ?? "0", currency);
  return `The saved terms are ${offer}, when below ${terms.threshold}${terms.limit ? `, at most ${counted(Number(terms.limit), "time")}` : ""}.`;
}

/** Says what the form's terms can cost, before the customer saves them. @param {Overview} overview */
function summaryOf(overview) {
  const { catalog, balance, recharge, suspended } = overview;
  if (!toggle.checked) return "Runs stop when your credits are used up.";
  if (recharge.paused || suspended) return "Auto-recharge is paused, and charges no card.";
  const total = Number(shownOffer().price) * Number(select("limit").value);
  const most = `With these terms, auto-recharge costs at most ${money(total, catalog.currency)} in 30 days.`;
  const isBelow = Number(balance) < Number(select("threshold").value);
  return isUnsaved && isBelow ? `${most} You are below the threshold, so your card may be charged at once.` : most;
}

/** @param {string} credits @param {string} price @param {string} currency */
const offerOf = (credits, price, currency) => `${number(credits)} credits for ${money(price, currency)}`;
