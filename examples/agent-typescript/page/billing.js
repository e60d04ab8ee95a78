// Loads the page, and connects its buttons to the server's routes.
import { showChart } from "./chart.js";
import { call, confirm, onSubmit, openForm, ServerError, showError, toast } from "./forms.js";
import * as packs from "./packs.js";
import * as plan from "./plan.js";
import { markUnsaved, showRecharge, shownOffer } from "./recharge.js";
import { showBalance, showGrants, showHistory, showKeys, showNotices, showPlan } from "./sections.js";
import { byId, dialogById, formById, inputById, longDate, timezone } from "./view.js";

/** @import { History, Overview } from "../src/overview.js" */

/** @type {Overview} */
let overview;
/** @type {History} */
let history;
let pagesShown = 1;
let shown = "";
let loading = Promise.resolve();
let refreshTimer = 0;

/** @param {string} page */
const fetchHistory = (page) => /** @type {Promise<History>} */ (call("GET", `/billing/history?${new URLSearchParams({ timezone, page })}`));
const fetchOverview = () => /** @type {Promise<Overview>} */ (call("GET", `/billing/overview?${new URLSearchParams({ timezone })}`));

/** Reads everything again, after any read that is under way. It does not throw, so a change that was made never looks as if it had failed. */
const refresh = () => (loading = loading.then(load).catch(showFailure));

async function load() {
  const [latest, firstPage] = await Promise.all([fetchOverview(), fetchHistory("")]);
  byId("offline").hidden = byId("welcome").hidden = true;
  byId("billing").hidden = false;
  refreshIn(latest.recharge.charging || latest.plan.due || latest.purchase.paying ? 2000 : 15_000);
  const content = JSON.stringify([{ ...latest, now: longDate(latest.now) }, firstPage.rows]);
  if (content === shown) return;
  let pages = firstPage;
  for (let page = 1; page < pagesShown && pages.next; page++) pages = await withNextPage(pages);
  if (shown && whoMayPay(latest) !== whoMayPay(overview)) showError(formById("recharge"), ""); // such as "Add a card first"
  [overview, history, shown] = [latest, pages, content];
  const focused = document.activeElement?.id;
  for (const show of [showNotices, showBalance, showGrants, showChart, showPlan, showRecharge]) show(overview);
  showKeys(overview, askForBudget, askToRevoke);
  showHistoryPages();
  if (focused) document.getElementById(focused)?.focus({ preventScroll: true }); // the keys' buttons are new
  updatePayments();
}

/** @param {Overview} overview */
const whoMayPay = ({ card, suspended, disputed, recharge }) => [card, suspended, disputed, recharge.paused].join();

/** @param {unknown} error */
function showFailure(error) {
  const isSignedOut = error instanceof ServerError && error.status === 401;
  byId("welcome").hidden = !isSignedOut;
  byId("billing").hidden ||= isSignedOut;
  byId("offline").hidden = isSignedOut;
  refreshIn(15_000);
}

/** Another tab or device can change anything, so the page keeps reading while it is seen. @param {number} ms */
function refreshIn(ms) {
  clearTimeout(refreshTimer);
  refreshTimer = window.setTimeout(refreshIfSeen, ms);
}

function refreshIfSeen() {
  if (!document.hidden) void refresh();
}
window.onfocus = document.onvisibilitychange = refreshIfSeen;

/** Sends a change, and shows the new state. Even a request that fails may have changed something. @type {typeof call} */
const change = (...request) => call(...request).finally(refresh);

function showHistoryPages() {
  showHistory(history.rows, overview);
  byId("more").hidden = history.next === "";
}

/** @param {History} earlier */
async function withNextPage(earlier) {
  const { rows, next } = await fetchHistory(earlier.next);
  return { rows: [...earlier.rows, ...rows], next };
}

onSubmit("more", async () => {
  history = await withNextPage(history);
  pagesShown++;
  showHistoryPages();
});

onSubmit("sign-up", async (fields) => {
  const { link } = /** @type {{ link: string }} */ (await call("POST", "/demo/sign-up", fields));
  location.assign(link);
});

function askForCard() {
  for (const radio of formById("save-card").querySelectorAll("input")) radio.checked = radio.value === (overview.card ?? "visa-4242");
  openForm("save-card");
}
byId("open-card").onclick = askForCard;
onSubmit("save-card", async (fields) => {
  await change("PUT", "/demo/card", fields);
  toast("Your card is saved.");
});

/** The dialogs that charge the card, by the ids of their forms. */
const payments = Object.entries({ buy: packs, subscribe: plan });

for (const [id, payment] of payments) {
  onSubmit(id, async (fields) => {
    const message = await payment.pay(fields).finally(refresh).catch((/** @type {unknown} */ error) => {
      const outcome = payment.outcomeOf(overview); // only the answer may have been lost
      if (!outcome) throw error;
      return outcome;
    });
    toast(message);
  });
}

/** An open dialog shows the present terms. It closes if its payment was made meanwhile, so that it invites no second one. */
function updatePayments() {
  for (const [id, payment] of payments) {
    const [dialog, outcome] = [formById(id).closest("dialog"), payment.outcomeOf(overview)];
    if (!dialog?.open) continue;
    if (!outcome) {
      payment.update(overview);
    } else if (formById(id).ariaBusy !== "true") {
      dialog.close();
      toast(outcome);
    }
  }
}

byId("open-packs").onclick = () => (overview.card ? packs.open(overview) : askForCard());

byId("change-plan").onclick = () => {
  const { active, paidUntil } = overview.plan;
  if (active) return askToCancel(paidUntil);
  return overview.card ? plan.open(overview) : askForCard();
};

/** @param {string | undefined} end is undefined while a payment is under way */
function askToCancel(end) {
  const recharge = overview.recharge.terms ? " Auto-recharge stays on, and charges your card when your credits run low." : "";
  const credits = end ? `You keep this month's credits until ${longDate(end)}.` : "If your card has already paid for this month, you get its credits.";
  confirm({ title: "Cancel your plan?", text: credits + recharge, button: "Cancel plan" }, async () => {
    await change("DELETE", "/billing/plan");
    toast("Your plan is cancelled.");
  });
}

formById("recharge").onchange = () => markUnsaved(overview, true);
onSubmit("recharge", async ({ on, ...terms }) => {
  await (on ? change("PUT", "/billing/auto-recharge", { ...terms, ...shownOffer() }) : change("DELETE", "/billing/auto-recharge"));
  markUnsaved(overview, false);
  toast(on ? "Auto-recharge is saved." : "Auto-recharge is off.");
});

let keyOrder = crypto.randomUUID(); // stays the same until a secret has arrived
byId("open-key").onclick = () => {
  formById("create-key").reset();
  openForm("create-key");
};
onSubmit("create-key", async (fields) => {
  const { secret } = /** @type {{ secret: string }} */ (await change("POST", "/billing/keys", { ...fields, order: keyOrder }));
  keyOrder = crypto.randomUUID();
  inputById("secret").value = secret;
  byId("copy").textContent = "Copy";
  dialogById("key-dialog").close();
  openForm("show-secret");
  inputById("secret").select();
});
formById("show-secret").onsubmit = (event) => event.preventDefault(); // a second Enter must not dismiss the secret
dialogById("secret-dialog").onclose = () => (inputById("secret").value = "");
byId("copy").onclick = async () => {
  byId("copy").textContent = await navigator.clipboard.writeText(inputById("secret").value).then(() => "Copied", () => "Cannot copy");
};

/** @param {Overview["keys"][number]} key */
function askForBudget({ id, name, budget = "" }) {
  byId("budget-title").textContent = `Budget of “${name}”`;
  inputById("new-budget").value = budget;
  onSubmit("budget", async (fields) => {
    await change("PUT", `/billing/keys/${id}`, fields);
    closeKeyDialog("budget-dialog", "The budget is saved.");
  });
  openForm("budget");
}

/** @param {Overview["keys"][number]} key */
function askToRevoke({ id, name }) {
  const text = "Programs that use this key can start no more runs. You cannot undo this.";
  confirm({ title: `Revoke “${name}”?`, text, button: "Revoke" }, async () => {
    await change("DELETE", `/billing/keys/${id}`);
    closeKeyDialog("confirm-dialog", "The key is revoked.");
  });
}

/** @param {string} id @param {string} message */
function closeKeyDialog(id, message) {
  dialogById(id).close();
  byId("open-key").focus(); // the button that had the focus is gone
  toast(message);
}

await refresh();
