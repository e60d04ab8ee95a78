// Shows the server's answers. Nothing here changes anything.
import { daysOf, totalOf } from "./chart.js";
import { byId, counted, dayMs, element, longDate, money, number, shortDate } from "./view.js";

/** @import { History, Overview } from "../src/overview.js" */

/** @param {Overview} overview */
export function showNotices({ suspended, recharge, balance }) {
  const notices = [];
  if (suspended) notices.push("Your account is suspended, so new runs are refused and your card is not charged. Please contact support.");
  if (recharge.paused) notices.push("Auto-recharge is paused, because a payment was disputed or refunded. Please contact support.");
  if (recharge.terms && recharge.declined) notices.push("Your card was declined for auto-recharge. Please change your card.");
  if (recharge.limitReached) notices.push("Auto-recharge has reached your limit for 30 days. Buy credits, or raise the limit.");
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

/** @param {Overview} overview */
export function showGrants({ grants, now, catalog }) {
  const rows = grants.map(({ origin, free, amount, left, expires_at }) => {
    const names = { allowance: `${catalog.plan.name} plan`, rollover: "Rollover", top_up: "Auto-recharge", caller: free ? "Free credits" : "Pack" };
    const gauge = gaugeOf(`${number(left)} of ${number(amount)} left`, Number(left) / Number(amount));
    return element("li", element("div", element("b", names[origin]), expiryOf(expires_at, now)), gauge);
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
export function showPlan({ plan: { renews_at, ends_at }, card, catalog: { plan, currency } }) {
  const offer = `${plan.name} has ${number(plan.credits)} credits a month`;
  const ending = ends_at ? `Cancelled, ends ${longDate(ends_at)}` : offer;
  byId("plan-name").textContent = ends_at ? `${plan.name}, ${money(plan.price, currency)} a month` : "No plan";
  byId("plan-state").textContent = renews_at ? `Renews ${longDate(renews_at)}` : ending;
  byId("change-plan").textContent = renews_at ? "Cancel plan" : "Subscribe";
  byId("card-name").textContent = card ? cardName(card) : "No card";
  byId("open-card").textContent = card ? "Change card" : "Add card";
}

/** With a real processor, keep the card's brand and last digits in a label. @param {string} card */
export const cardName = (card) => `Card ending in ${card.slice(-4)}`;

/** @param {Overview} overview @param {(key: Overview["keys"][number]) => void} revoke */
export function showKeys({ keys }, revoke) {
  const sorted = keys.toSorted((a, b) => (a.name ?? "").localeCompare(b.name ?? ""));
  const rows = sorted.map((key) => {
    const { name = "", hint = "", used = "0", budget = "0" } = key;
    const share = Number(used) / Number(budget);
    const button = element("button", "Revoke");
    button.ariaLabel = `Revoke ${name}`;
    button.onclick = () => revoke(key);
    const gauge = gaugeOf(`${number(used)} of ${number(budget)} used this month`, share, share >= 0.8);
    return element("li", element("div", element("b", name), element("small", `sk_…${hint}`)), gauge, button);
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
};

/** @param {History["rows"]} history @param {Overview} overview */
export function showHistory(history, { keys, catalog }) {
  const rows = history.map(({ kind, date, run, steps, amount, price, key }) => {
    const details = [shortDate(date)];
    const keyName = keys.find(({ id }) => id === key)?.name;
    if (kind === "charge") details.push(counted(steps, "step"));
    if (kind === "refund") details.push("Refunded");
    if (keyName) details.push(keyName);
    if (price) details.push(money(price, catalog.currency) + (price.startsWith("-") ? " returned" : ""));
    const credits = amount.startsWith("-") ? element("span.amount", number(amount)) : element("span.amount.plus", `+${number(amount)}`);
    return element("li", element("div", element("b", run || kindNames[kind]), element("small", details.join(" · "))), credits);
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
