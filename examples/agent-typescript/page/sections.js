// Shows the server's answers. Nothing here changes anything.
import { daysOf, totalOf } from "./chart.js";
import { byId, counted, dayMs, element, longDate, money, number, shortDate } from "./view.js";

/** @import { History, Overview } from "../src/overview.js" */

/** Why auto-recharge buys nothing, although the balance is low. @type {Record<string, string>} */
const obstacles = {
  count_cap: "Auto-recharge has tried your card as often as you allow in 30 days. Buy credits, or raise the limit.",
  unused: "Auto-recharge waits until you start another run, so that you do not pay for credits that expire unused.",
  debt: "Auto-recharge waits, because you owe more than three recharges would pay. Please buy credits.",
  grants: "Auto-recharge waits, because you have too many unused packs.",
};

/** @param {Overview} overview */
export function showNotices({ suspended, disputed, recharge, balance, plan, purchase, catalog }) {
  const notices = [];
  const obstacle = obstacles[recharge.obstacle ?? ""];
  if (purchase.paying) notices.push("Your payment for a pack is under way. Its credits will arrive by themselves, and you pay only once.");
  if (suspended) notices.push("Your account is suspended. No run starts, no plan renews, and your card is not charged. Please contact support.");
  if (disputed) notices.push("A payment was disputed. You can buy nothing, no plan renews, and your card is not charged. Please contact support.");
  if (disputed && recharge.paused) notices.push("A dispute takes back the credits that were bought. Your plan's or other credits pay for the spent part.");
  if (!disputed && recharge.paused) notices.push("Auto-recharge is paused, because a payment was refunded. To end the pause, switch it off and save.");
  if (!suspended && !disputed) {
    if (plan.lapsed) notices.push(`Your card was declined, so your ${catalog.plan.name} plan has stopped. Please check your card, and subscribe again.`);
    if (recharge.terms && recharge.declined) notices.push("Your card was declined for auto-recharge. Please change your card.");
    if (obstacle && !(recharge.declined && recharge.obstacle === "count_cap")) notices.push(obstacle); // a higher limit would not help
  }
  if (balance.startsWith("-")) notices.push(`You owe ${number(balance.slice(1))} credits. Your next credits pay for them first.`);
  byId("notices").replaceChildren(...notices.map((text) => element("p.notice", text)));
}

/** @param {Overview} overview */
export function showBalance(overview) {
  const perDay = Math.round(totalOf(daysOf(overview).slice(-7)) / 7);
  const pace = perDay > 0 ? `In the last 7 days, you used about ${number(perDay)} credits a day.` : "Each step of a run costs credits.";
  byId("email").textContent = overview.email ?? "";
  byId("balance").textContent = number(overview.balance);
  byId("outlook").textContent = overview.recharge.charging ? "Auto-recharge is under way." : pace;
}

/** @param {Overview["catalog"]} catalog @returns {Record<string, string>} */
const sourceNames = ({ plan }) => ({
  plan: `${plan.name} plan`,
  pack: "Pack",
  top_up: "Auto-recharge",
  free: "Free credits",
  dispute: "Payment disputed",
});

/** @param {Overview} overview */
export function showGrants({ grants, now, catalog }) {
  const rows = grants.map(({ source, amount, left, expires_at }) => {
    const gauge = gaugeOf(`${number(left)} of ${number(amount)} left`, Number(left) / Number(amount));
    return element("li", element("div", element("b", sourceNames(catalog)[source] ?? "Pack"), expiryOf(expires_at, now)), gauge);
  });
  showRows("grants", rows, "You have no credits that could expire.");
}

/** @param {string | undefined} time @param {string} now */
function expiryOf(time, now) {
  if (!time) return element("small", "Never expires");
  const days = Math.ceil((Date.parse(time) - Date.parse(now)) / dayMs);
  const date = `Expires ${longDate(time)}`;
  return days <= 14 ? element("small.soon", `${date}, within ${counted(days, "day")}`) : element("small", date);
}

/** @param {Overview} overview */
export function showPlan(overview) {
  const { plan: { active, paidUntil, price }, card, catalog: { plan, currency } } = overview;
  byId("plan-name").textContent = active || paidUntil ? `${plan.name}, ${money(price, currency)} a month` : "No plan";
  byId("plan-state").textContent = stateOfPlan(overview);
  byId("change-plan").textContent = active ? "Cancel plan" : "Subscribe";
  const cannotPay = overview.suspended || overview.disputed;
  byId("change-plan").toggleAttribute("disabled", cannotPay && !active);
  byId("open-packs").toggleAttribute("disabled", cannotPay || overview.purchase.paying);
  byId("card-use").textContent = !card ? "Purchases need a card" : cannotPay ? "Is not charged" : "Pays for all purchases";
  byId("card-name").textContent = card ? cardName(card) : "No card";
  byId("open-card").textContent = card ? "Change card" : "Add card";
}

/** @param {Overview} overview */
function stateOfPlan({ plan: { active, paidUntil, due, declined }, suspended, disputed, catalog: { plan } }) {
  if (paidUntil) return `${active && !suspended && !disputed ? "Renews" : "Ends"} ${longDate(paidUntil)}`;
  if (due) return "This month's payment is under way";
  return declined ? `Your card was declined for ${plan.name}` : `${plan.name} has ${number(plan.credits)} credits a month`;
}

/** A card's name may end in its last digits, as `visa-4242` and `cus_.../pm_.../4242` do. @param {string} card */
export const cardName = (card) => (/[-/]\d{4}$/.test(card) ? `Card ending in ${card.slice(-4)}` : "Your saved card");

/** @typedef {(key: Overview["keys"][number]) => void} KeyAction */

/** @param {Overview} overview @param {KeyAction} changeBudget @param {KeyAction} revoke */
export function showKeys({ keys, largestEstimate }, changeBudget, revoke) {
  const sorted = keys.filter((key) => !key.revoked).sort((a, b) => (a.name ?? "").localeCompare(b.name ?? ""));
  const rows = sorted.map((key) => {
    const { name = "", hint = "", used = "0", budget = "0", renews } = key;
    const share = Number(used) / Number(budget);
    const buttons = Object.entries({ Budget: changeBudget, Revoke: revoke }).map(([text, action]) =>
      Object.assign(element("button", text), { id: `${text}-${key.id}`, ariaLabel: `${text} ${name}`, onclick: () => action(key) }),
    );
    const gauge = gaugeOf(`${number(used)} of ${number(budget)} used this month`, share, share >= 0.8);
    const title = element("div", element("b", name), element("small", `sk_…${hint}`));
    if (Number(budget) - Number(used) < largestEstimate) {
      const remedy = renews && Number(budget) >= largestEstimate ? `Raise the budget, or wait until it renews on ${longDate(renews)}.` : "Raise the budget.";
      title.append(element("small.soon", `Too little is left for a run: a step needs up to ${number(largestEstimate)}. ${remedy}`));
    }
    return element("li", title, gauge, ...buttons);
  });
  showRows("keys", rows, "Create a key to run the agent.");
}

const kindNames = {
  charge: "Usage",
  refund: "Refund",
  purchase: "Credits bought",
  gift: "Free credits",
  expiry: "Credits expired",
  transfer: "Transfer",
  adjustment: "Adjustment",
  write_off: "Debt written off",
};

/** @param {History["rows"]} history @param {Overview} overview */
export function showHistory(history, { keys, catalog }) {
  const rows = history.map(({ kind, date, run, source, steps, amount, price, key, stopped }) => {
    const details = [shortDate(date)];
    const keyName = keys.find(({ id }) => id === key)?.name;
    if (kind === "charge") details.push(counted(steps, "step"));
    if (stopped) details.push("Stopped before its end");
    if (kind === "refund") details.push("Refunded");
    if (kind === "expiry" && source) details.push("Expired");
    if (keyName) details.push(keyName);
    if (price) details.push(money(price, catalog.currency) + (price.startsWith("-") ? " returned" : ""));
    const credits = Number(amount) > 0 ? element("span.amount.plus", `+${number(amount)}`) : element("span.amount", number(amount));
    const title = run || (sourceNames(catalog)[source ?? ""] ?? kindNames[kind]);
    return element("li", element("div", element("b", title), element("small", details.join(" · "))), credits);
  });
  showRows("history", rows, "Your runs will appear here.");
}

/** @param {string} id @param {HTMLElement[]} rows @param {string} ifEmpty */
function showRows(id, rows, ifEmpty) {
  byId(id).replaceChildren(...(rows.length > 0 ? rows : [element("li.muted", ifEmpty)]));
}

/** @param {string} text @param {number} share from 0 to 1 */
function gaugeOf(text, share, isHigh = false) {
  const fill = element(isHigh ? "div.fill.high" : "div.fill");
  fill.style.width = `${Math.min(100, 100 * share)}%`;
  return element("div.gauge", text, element("div.track", fill));
}
