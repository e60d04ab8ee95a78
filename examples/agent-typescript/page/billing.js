// Loads the page, and connects its buttons to the server's routes.
import { showChart } from "./chart.js";
import { call, confirm, onSubmit, openForm, SignedOutError, toast } from "./forms.js";
import { explainRecharge, fillRecharge, markUnsaved } from "./recharge.js";
import { cardName, showBalance, showGrants, showHistory, showKeys, showNotices, showPlan } from "./sections.js";
import { byId, dialogById, element, formById, longDate, money, number, timezone } from "./view.js";

/** @import { History, Overview } from "../src/overview.js" */

/** @type {Overview} */
let overview;
/** @type {History} */
let history;
let refreshTimer = 0;

/** @param {string} page */
const fetchHistory = (page) => /** @type {Promise<History>} */ (call("GET", `/billing/history?${new URLSearchParams({ timezone, page })}`));
const fetchOverview = () => /** @type {Promise<Overview>} */ (call("GET", `/billing/overview?${new URLSearchParams({ timezone })}`));

/** Reads everything again. It does not throw, so a change that was made never looks as if it had failed. */
async function refresh() {
  const isFirst = overview === undefined;
  try {
    [overview, history] = await Promise.all([fetchOverview(), fetchHistory("")]);
  } catch (error) {
    const isSignedOut = error instanceof SignedOutError;
    byId("welcome").hidden = !isSignedOut;
    byId("billing").hidden ||= isSignedOut;
    byId("offline").textContent = "We cannot load your billing details. Please reload the page.";
    byId("offline").hidden = isSignedOut;
    return;
  }
  if (isFirst) fillRecharge(overview);
  for (const show of [showNotices, showBalance, showGrants, showChart, showPlan, explainRecharge]) show(overview);
  showKeys(overview, askToRevoke);
  showHistoryPages();
  byId("offline").hidden = true;
  byId("billing").hidden = false;
  clearTimeout(refreshTimer);
  if (overview.recharge.charging) refreshTimer = window.setTimeout(() => void refresh(), 2000);
}

function showHistoryPages() {
  showHistory(history.rows, overview);
  byId("more").hidden = history.next === "";
}

onSubmit("more", async () => {
  const { rows, next } = await fetchHistory(history.next);
  history = { rows: [...history.rows, ...rows], next };
  showHistoryPages();
});

onSubmit("sign-up", async (fields) => {
  const { link } = /** @type {{ link: string }} */ (await call("POST", "/demo/sign-up", fields));
  location.assign(link);
});

byId("open-card").onclick = () => openForm("save-card");
onSubmit("save-card", async (fields) => {
  await call("PUT", "/demo/card", fields);
  await refresh();
  toast("Your card is saved.");
});

// One order id serves all tries of a purchase, so a retry after a lost answer does not pay twice.
byId("open-packs").onclick = () => {
  if (!overview.card) return openForm("save-card");
  const order = crypto.randomUUID();
  showPacks(overview.card);
  onSubmit("buy", async ({ pack }) => {
    await call("POST", "/billing/packs", { pack, order });
    await refresh();
    toast("Your credits are added.");
  });
  openForm("buy");
};

/** @param {string} card */
function showPacks(card) {
  const { packs, currency } = overview.catalog;
  const choices = Object.entries(packs).map(([name, { credits, price }]) => {
    const radio = Object.assign(document.createElement("input"), { type: "radio", name: "pack", value: name });
    radio.onchange = () => (byId("pay").textContent = `Pay ${money(price, currency)}`);
    return element("label", radio, element("b", `${number(credits)} credits`), element("span", money(price, currency)));
  });
  byId("packs-note").textContent = `${cardName(card)}. Credits last for a year.`;
  byId("packs").replaceChildren(...choices);
  choices[0]?.click();
}

byId("change-plan").onclick = () => {
  if (overview.plan.renews_at) return askToCancel(overview.plan.renews_at);
  if (!overview.card) return openForm("save-card");
  const { plan, currency } = overview.catalog;
  const order = crypto.randomUUID();
  const start = overview.plan.ends_at ? longDate(overview.plan.ends_at) : "today";
  const text = `You get ${number(plan.credits)} credits a month for ${money(plan.price, currency)}, starting ${start}.`;
  confirm({ title: `Subscribe to ${plan.name}?`, text, button: "Subscribe" }, async () => {
    await call("PUT", "/billing/plan", { order });
    await refresh();
    toast("Your plan is active.");
  });
};

/** @param {string} end */
function askToCancel(end) {
  const text = `You keep this month's credits until ${longDate(end)}.`;
  confirm({ title: "Cancel your plan?", text, button: "Cancel plan" }, async () => {
    await call("DELETE", "/billing/plan");
    await refresh();
    toast("Your plan is cancelled.");
  });
}

formById("recharge").onchange = () => {
  explainRecharge(overview);
  markUnsaved(true);
};
onSubmit("recharge", async ({ on, ...terms }) => {
  await (on ? call("PUT", "/billing/auto-recharge", terms) : call("DELETE", "/billing/auto-recharge"));
  markUnsaved(false);
  await refresh();
  toast(on ? "Auto-recharge is saved." : "Auto-recharge is off.");
});

byId("open-key").onclick = () => {
  formById("create-key").reset();
  openForm("create-key");
};
onSubmit("create-key", async (fields) => {
  const { secret } = /** @type {{ secret: string }} */ (await call("POST", "/billing/keys", fields));
  await refresh();
  const field = /** @type {HTMLInputElement} */ (byId("secret"));
  field.value = secret;
  dialogById("key-dialog").close();
  dialogById("secret-dialog").onclose = () => (field.value = "");
  dialogById("secret-dialog").showModal();
  field.select();
});

/** @param {Overview["keys"][number]} key */
function askToRevoke({ id, name }) {
  const text = "Programs that use this key can start no more runs. You cannot undo this.";
  confirm({ title: `Revoke “${name}”?`, text, button: "Revoke" }, async () => {
    await call("DELETE", `/billing/keys/${id}`);
    await refresh();
    dialogById("confirm-dialog").close();
    byId("open-key").focus(); // the button that had the focus is gone
    toast("The key is revoked.");
  });
}

await refresh();
