// The billing page in Chromium. Run it with `npm run test:page`, which starts its cluster.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { after, test, type TestContext } from "node:test";
import { promisify } from "node:util";
import { Ballast } from "ballastdb";
import { type BrowserContextOptions, chromium, type Locator, type Page, type Route } from "playwright-core";
import { startProduct } from "../demo/product.ts";
import { packs } from "../src/catalog.ts";
import { renewPlans } from "../src/plan.ts";
import { bookDispute, resume, suspend, unsuspend } from "../src/support.ts";
import { newCustomer, until } from "./helpers.ts";

const ballast = new Ballast();
const steps = [
  { name: "plan", code: "fast-model", estimate: "10", work: (text: string) => Promise.resolve({ text, cost: "3" }) } as const,
  { name: "write", code: "smart-model", estimate: "30", work: (text: string) => Promise.resolve({ text, cost: "20" }) } as const,
];
const log: string[] = [];
const product = await startProduct(ballast, process.env.BALLAST_ENDPOINTS!, { log: (line) => log.push(line), replace: { steps } });
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  args: ["--disable-background-networking", "--disable-component-update", "--disable-gpu"],
});
after(() => browser.close().finally(product.stop));

/** Opens a page. The test fails if the page throws, breaks its policy, or calls another server. */
async function open(t: TestContext, link: string, options: BrowserContextOptions = {}, prepare?: (page: Page) => void) {
  const context = await browser.newContext({ timezoneId: "UTC", ...options });
  const page = await context.newPage();
  const wrong: string[] = [];
  page.on("pageerror", (error) => wrong.push(String(error)));
  page.on("console", (message) => message.text().includes("Content Security Policy") && wrong.push(message.text()));
  page.on("request", (request) => request.url().startsWith(`${product.url}/`) || wrong.push(request.url()));
  t.after(async () => {
    await context.close();
    assert.deepEqual(wrong, []);
  });
  prepare?.(page);
  await page.goto(link);
  await page.getByRole("heading", { level: 1 }).waitFor();
  return page;
}

const textOf = async (locator: Locator) => (await locator.innerText()).replace(/\s+/g, " ");
const section = (page: Page, name: string) => page.getByRole("region", { name });
const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const lastPayment = () => [...product.payments.values()].at(-1)!;

/** Sends a request with the page's session, as a customer can from her browser's console. */
const send = (page: Page, method: string, path: string, body?: object) =>
  page.evaluate(
    async ({ method, path, body }) => {
      const response = await fetch(path, { method, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
      return { status: response.status, text: await response.text() };
    },
    { method, path, body },
  );

const dialog = (page: Page) => page.getByRole("dialog");
const shows = (page: Page, text: string | RegExp) => page.getByText(text).waitFor();
const returnTo = (page: Page) => page.evaluate(() => window.dispatchEvent(new Event("focus")));

/** Lets the server handle the next request to this path, and then leaves the answer to `deliver`. */
const intercept = (page: Page, path: string, deliver: (route: Route) => Promise<void>) =>
  page.route(`**${path}`, (route) => route.fetch().then(() => deliver(route)), { times: 1 });
const lose = (route: Route) => route.abort();
const phone = { viewport: { width: 390, height: 720 }, hasTouch: true };

/** Keeps the page from learning what changes elsewhere, until the function that it returns is called. */
async function keepStale(page: Page) {
  await page.route("**/billing/overview*", lose);
  return () => page.unroute("**/billing/overview*");
}

async function payForPack(page: Page) {
  await button(page, "Buy credits").click();
  await button(page, "Pay $10.00").click();
}

async function subscribe(page: Page) {
  await button(page, "Subscribe").click();
  await dialog(page).getByRole("button", { name: "Subscribe" }).click();
  await page.locator("#subscribe[aria-busy=false]").waitFor({ state: "attached" });
}

async function saveRecharge(page: Page, on: boolean, terms: Record<string, string> = {}) {
  await page.getByRole("switch").setChecked(on);
  for (const [name, value] of Object.entries(terms)) await page.locator(`select[name=${name}]`).selectOption(value);
  await button(page, "Save").click();
  await page.locator("#recharge[aria-busy=false]").waitFor();
}

test("the page shows the balance, expiries, usage, runs, keys and auto-recharge", async (t) => {
  const ann = await newCustomer(product, "ann");
  const key = await ann.newKey("800");
  await ann.call("POST", "/billing/packs", { pack: "small", order: "1" });
  for (let run = 1; run <= 9; run++) await ann.run(key, `Run ${run}`);
  const page = await open(t, ann.link);

  assert.match(await textOf(section(page, "Balance")), /1,293 credits/);
  assert.match(await textOf(section(page, "What expires when")), /Free credits Expires Jan 15, 2027.* 293 of 500 left Pack Expires Jan 1, 2028/);
  assert.match(await textOf(section(page, "Usage")), /207 credits Fast model 27 Smart model 180 Web search 0/);
  const [fast, smart] = await page.locator(".day:last-child div").evaluateAll((parts) => parts.map((part) => part.getBoundingClientRect().height));
  assert.equal(Math.round((27 * smart!) / fast!), 180);
  assert.match(await textOf(section(page, "API keys")), new RegExp(`Production sk_…${key.slice(-4)} 207 of 800`));

  const rows = section(page, "History").getByRole("listitem");
  assert.equal(await textOf(rows.first()), "Run 9 Jan 1 · 2 steps · Production −23");
  await button(page, "Show more").click();
  await button(page, "Show more").waitFor({ state: "hidden" });
  assert.equal(await rows.count(), 11);
  assert.equal(await textOf(rows.nth(9)), "Pack Jan 1 · $10.00 +1,000");

  await saveRecharge(page, true, { pack: "medium", threshold: "100", limit: "2" });
  await page.reload();
  await page.getByText("auto-recharge costs at most $44.00 in 30 days").waitFor();
  const { policy } = await ballast.getTopUpPolicy("ann");
  assert.deepEqual([policy?.threshold, policy?.amount, policy?.price], ["100", "2500", "22.00"]);
});

test("a new customer does everything with the keyboard", async (t) => {
  const page = await open(t, product.url);
  const press = async (target: Locator, ...keys: string[]) => {
    await target.waitFor();
    for (let tabs = 0; !(await target.evaluate((element) => element === document.activeElement)); tabs++) {
      assert.ok(tabs < 30, "Tab does not reach the control.");
      await page.keyboard.press("Tab");
    }
    for (const key of keys) await page.keyboard.press(key);
  };
  await press(page.getByLabel("Email"), ..."bob@example.com", "Enter");
  await shows(page, "Purchases need a card");
  await press(button(page, "Add card"), "Enter");
  assert.ok(log.some((line) => line.startsWith("new customer: customer-")));
  await press(button(page, "Save card"), "Enter");
  await page.getByText("Your card is saved.").waitFor();
  await press(button(page, "Buy credits"), "Enter", "Tab", "ArrowDown");
  await press(button(page, "Pay $22.00"), "Enter");
  await page.getByText("Your credits are added.").waitFor();
  assert.match(await textOf(section(page, "Balance")), /3,000 credits/);

  await press(page.getByRole("group", { name: "Credits used by day" }), "ArrowLeft", "ArrowLeft");
  assert.match(await textOf(page.locator("#legend")), /^Dec 31 0 credits/);
  await press(page.getByRole("switch"), "Space");
  await page.getByText("This takes effect when you save it.").waitFor();
  await press(button(page, "Save"), "Enter");
  await page.getByText("Auto-recharge is saved.").waitFor();
  await press(button(page, "Subscribe"), "Enter");
  await press(page.getByRole("dialog").getByRole("button", { name: "Subscribe" }), "Enter");
  await page.getByText("Renews Feb 1, 2027").waitFor();

  await press(button(page, "Create key"), "Enter", "C", "I", "Enter");
  await press(page.getByRole("textbox", { name: "Secret" }));
  assert.match(await page.locator("#secret").inputValue(), /^sk_/);
  await page.keyboard.press("Escape");
  await press(button(page, "Revoke CI"), "Enter");
  await press(button(page, "Revoke"), "Enter");
  await page.getByText("Create a key to run the agent.").waitFor();
});

test("the page fits a phone, and is legible in light and dark", async (t) => {
  const cat = await newCustomer(product, "cat");
  await cat.run(await cat.newKey("999999999", "W".repeat(200)), "W".repeat(200));
  const page = await open(t, cat.link, { viewport: { width: 320, height: 640 }, hasTouch: true });
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 320);
  await page.locator(".day:last-child").tap();
  assert.match(await textOf(page.locator("#legend")), /^Jan 1 23 credits/);

  const luminance = async (selector: string, property: "color" | "backgroundColor") => {
    const color = await page.locator(selector).first().evaluate((element, property) => getComputedStyle(element)[property], property);
    const [red = 0, green = 0, blue = 0] = color.match(/\d+/g)!.map((part) => ((Number(part) / 255 + 0.055) / 1.055) ** 2.4);
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
  };
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    const card = await luminance("#billing .card", "backgroundColor");
    assert.equal(card < 0.1, colorScheme === "dark");
    for (const selector of ["#balance", "#outlook", ".soon", ".plus"]) {
      const text = await luminance(selector, "color");
      assert.ok((Math.max(card, text) + 0.05) / (Math.min(card, text) + 0.05) >= 4.5, `${selector} is too faint in ${colorScheme} mode.`);
    }
  }
});

test("the browser gets the page's files as they are, and never the token", async (t) => {
  const dan = await newCustomer(product, "dan");
  const answers = new Map<string, Promise<string>>();
  await open(t, dan.link, {}, (page) => page.on("response", (response) => response.ok() && answers.set(response.url(), response.text())));

  const scripts = [...answers.keys()].filter((url) => url.endsWith(".js"));
  assert.ok(scripts.length > 0);
  for (const url of scripts) assert.equal(await answers.get(url), await readFile(`page${new URL(url).pathname}`, "utf8"));
  const everything = (await Promise.all(answers.values())).join();
  assert.match(everything, /"balance":"500"/);
  for (const secret of [process.env.BALLAST_TOKEN!, process.env.BALLAST_URL!, "token:"]) assert.ok(!everything.includes(secret), secret);
  assert.equal((await fetch(`${process.env.BALLAST_URL}/v1/accounts/dan`)).status, 401);
});

test("a customer reaches no other customer's data", async (t) => {
  const [eve, fay] = [await newCustomer(product, "eve"), await newCustomer(product, "fay")];
  const key = await fay.newKey("1000", "Fay's key");
  for (let run = 1; run <= 9; run++) await fay.run(key, `Fay's run ${run}`, "Fay's prompt");
  const { next } = (await fay.call<{ next: string }>("GET", "/billing/history?timezone=UTC")).body;
  const page = await open(t, eve.link);

  for (const path of ["overview?account=fay&customer=fay", "history?account=fay", `history?page=${encodeURIComponent(next)}`]) {
    assert.doesNotMatch((await send(page, "GET", `/billing/${path}&timezone=UTC`)).text, /fay/i);
  }
  for (const id of ["fay", "eve", (await fay.overview()).keys[0]?.id]) {
    for (const method of ["PUT", "DELETE"]) assert.equal((await send(page, method, `/billing/keys/${id}`, { budget: "1" })).status, 404);
  }
  assert.equal((await eve.run(await eve.newKey(), "Fay's run 1", "Eve's prompt")).body.answer, "Eve's prompt");
  assert.equal((await fay.run(key, "Fay's last run")).status, 200);

  await page.context().clearCookies();
  await page.context().addCookies([{ name: "session", value: "fay", url: product.url }]);
  assert.equal((await send(page, "GET", "/billing/overview?timezone=UTC")).status, 401);
});

test("a customer cannot end her own pause", async (t) => {
  const gus = await newCustomer(product, "gus");
  await ballast.debit("gus", "450");
  const page = await open(t, gus.link);
  await saveRecharge(page, true);
  await until(async () => (await gus.balance()) === "1050");
  await bookDispute(ballast, lastPayment().reference);
  const before = product.payments.size;

  await saveRecharge(page, false);
  await saveRecharge(page, true, { pack: "medium" });
  await send(page, "PUT", "/demo/card", { card: "visa-0002" });
  await send(page, "PUT", "/billing/auto-recharge", { pack: "small", threshold: "500", limit: "5", resume: true });
  await ballast.debit("gus", "1");
  await page.reload();
  await page.getByText("A payment was disputed").waitFor();
  assert.deepEqual([(await gus.overview()).recharge.charging, product.payments.size], [false, before]);
});

test("a customer chooses no price, and no terms that charge her card again and again", async (t) => {
  const hal = await newCustomer(product, "hal");
  await ballast.debit("hal", "450");
  const page = await open(t, hal.link);
  const terms = { pack: "small", threshold: "500", limit: "5" };
  for (const change of [{ threshold: "100000" }, { limit: "1000" }, { limit: undefined }, { pack: "constructor" }]) {
    assert.equal((await send(page, "PUT", "/billing/auto-recharge", { ...terms, ...change })).status, 400);
  }
  const before = product.payments.size;
  assert.equal((await send(page, "PUT", "/billing/auto-recharge", { ...terms, price: "0.01" })).status, 409);
  assert.equal((await send(page, "POST", "/billing/packs", { pack: "small", order: "1", price: "0.01" })).status, 409);
  await send(page, "PUT", "/billing/auto-recharge", { ...terms, amount: "1", count_cap: null });
  await until(async () => (await hal.balance()) === "1050");
  await send(page, "POST", "/billing/packs", { pack: "small", order: "1", amount: "99999" });
  const prices = [...product.payments.values()].slice(before).map(({ price }) => price);
  assert.deepEqual([prices, await hal.balance()], [["10.00", "10.00"], "2050"]);

  // New terms try a declined card again, but only as often as the highest limit allows.
  const ida = await newCustomer(product, "ida", "visa-0002");
  await ballast.debit("ida", "450");
  await page.goto(ida.link);
  for (const pack of ["small", "medium", "small", "medium", "small", "medium", "small"]) {
    await send(page, "DELETE", "/billing/auto-recharge");
    await send(page, "PUT", "/billing/auto-recharge", { ...terms, pack });
    await until(async () => !(await ida.overview()).recharge.charging);
  }
  assert.equal(product.payments.size - before - prices.length, 5);
});

test("a customer's text stays text", async (t) => {
  const name = `<img src=x onerror="document.title='hacked'"></b><script>alert(1)</script>`;
  const joe = await newCustomer(product, "joe");
  await ballast.setLabels("joe", { labels: { email: name } });
  await joe.run(await joe.newKey("1000", name), name);
  const page = await open(t, joe.link);
  await button(page, `Revoke ${name}`).click();
  for (const place of ["#email", "#keys", "#history", "#confirm-title"]) assert.ok((await page.locator(place).textContent())?.includes(name), place);
  assert.equal(await page.locator("body img, body script").count(), 1); // the logo
});

test("a dispute is announced, and the disputed card is not charged", async (t) => {
  const kim = await newCustomer(product, "kim"); // she has never used auto-recharge
  await kim.call("POST", "/billing/packs", { pack: "small", order: "1" });
  const page = await open(t, kim.link);
  await bookDispute(ballast, lastPayment().reference);
  const before = product.payments.size;

  await payForPack(page); // this tab does not know yet
  await dialog(page).getByText("A payment was disputed, so we charge no card").waitFor();
  await page.keyboard.press("Escape");
  assert.match(await textOf(page.locator("#notices")), /A payment was disputed.* your card is not charged.* other credits pay for the spent part/);
  assert.match(await textOf(section(page, "History")), /Payment disputed Jan 1 · \$10.00 returned −1,000/);
  for (const name of ["Buy credits", "Subscribe"]) assert.ok(await button(page, name).isDisabled());
  assert.match((await send(page, "PUT", "/billing/plan")).text, /A payment was disputed/);
  await saveRecharge(page, true, { threshold: "500" });
  assert.match(await textOf(page.locator("#recharge .error")), /A payment was disputed/);
  assert.equal(product.payments.size, before);
  await until(() => log.some((line) => line.startsWith("mail to kim@") && line.includes("10.00 USD was disputed")));

  await resume(ballast, "kim");
  await returnTo(page);
  await payForPack(page);
  await shows(page, "Your credits are added.");
  assert.equal(await textOf(page.locator("#notices")), "");
});

test("a purchase is paid once, although its answer is lost and another tab repeats it", async (t) => {
  const lea = await newCustomer(product, "lea");
  const page = await open(t, lea.link);
  const otherTab = await page.context().newPage();
  await otherTab.goto(product.url);
  await button(otherTab, "Buy credits").click();
  const [letRefresh] = [await keepStale(page), await keepStale(otherTab)];

  await intercept(page, "/billing/packs", lose);
  await payForPack(page);
  await shows(page, "We got no answer from the server.");
  await button(page, "Cancel").click();
  await intercept(page, "/billing/packs", (route) => route.fulfill({ status: 502, contentType: "text/html", body: "<h1>Bad Gateway</h1>" }));
  await button(page, "Buy credits").click();
  await page.locator("#pay").click();
  await shows(page, "We got no answer from the server.");
  await otherTab.locator("#pay").click();
  await shows(otherTab, "you have paid once");

  await letRefresh();
  await returnTo(page);
  await shows(page, "you have paid once");
  assert.deepEqual([await dialog(page).count(), lea.paid().length, await lea.balance()], [0, 1, "1500"]);
  await payForPack(page); // a second purchase that she intends is paid
  await shows(page, "Your credits are added.");
  assert.equal(lea.paid().length, 2);
});

test("a dialog stays open while its payment goes on, and shows the decline", async (t) => {
  const max = await newCustomer(product, "max", "visa-0002");
  const page = await open(t, max.link);
  const held = new Promise<Route>((resolve) => void page.route("**/billing/packs", resolve, { times: 1 }));
  await payForPack(page);
  const route = await held;
  await button(page, "Cancel").click();
  for (let presses = 0; presses < 3; presses++) await page.keyboard.press("Escape");
  await route.continue();
  await dialog(page).getByText("Your card was declined.").waitFor();

  await max.call("PUT", "/demo/card", { card: "visa-4242" }); // a decline ends its order, so the next try reaches the new card
  await returnTo(page);
  await dialog(page).getByText("Card ending in 4242").waitFor();
  await button(page, "Pay $10.00").click();
  await shows(page, "Your credits are added.");
  assert.equal(max.paid().length, 1);

  await max.call("PUT", "/demo/card", { card: "visa-0002" });
  await ballast.debit("max", "1450");
  await max.call("PUT", "/billing/auto-recharge", { pack: "small", threshold: "500", limit: "1" });
  await until(async () => (await max.overview()).recharge.declined);
  await returnTo(page);
  await shows(page, "Please change your card.");
  assert.doesNotMatch(await textOf(page.locator("#notices")), /limit/);
  assert.match(await textOf(page.locator("#recharge")), /The last try was declined/);
  await bookDispute(ballast, max.paid()[0]!.reference); // then another card would not help
  await returnTo(page);
  await shows(page, "A payment was disputed");
  assert.doesNotMatch(await textOf(page.locator("#notices")), /change your card|Buy credits/);
});

test("a plan is paid once, although its answer is lost", async (t) => {
  const ned = await newCustomer(product, "ned");
  const page = await open(t, ned.link);
  await keepStale(page);
  await intercept(page, "/billing/plan", lose);
  await subscribe(page);
  await shows(page, "We got no answer from the server.");
  await dialog(page).getByRole("button", { name: "Subscribe" }).click();
  await shows(page, "Your plan is active.");
  assert.deepEqual([ned.paid().length, await ned.balance()], [1, "2500"]);
});

test("a form never shows old terms as current", async (t) => {
  const oli = await newCustomer(product, "oli");
  const page = await open(t, oli.link);
  await oli.call("PUT", "/billing/auto-recharge", { pack: "large", threshold: "100", limit: "5" }); // in another tab
  await returnTo(page);
  await shows(page, "at most $400.00 in 30 days");
  assert.ok(await page.getByRole("switch").isChecked());

  await page.getByRole("switch").uncheck(); // her edit stays, beside what is in force
  await oli.call("PUT", "/billing/auto-recharge", { pack: "medium", threshold: "250", limit: "5" });
  await returnTo(page);
  await shows(page, "This takes effect when you save it. The saved terms are 2,500 credits for $22.00, when below 250, at most 5 times.");
  assert.ok(!(await page.getByRole("switch").isChecked()));

  await ballast.setTopUpPolicy("oli", { amount: "2500", price: "19.00", currency: "USD", merge: true }); // the catalog has no such pack
  await oli.call("PUT", "/demo/card", { card: "visa-0002" });
  await page.clock.install();
  await page.reload();
  await shows(page, "The saved terms are 2,500 credits for $19.00");
  assert.equal(await page.locator("select[name=pack]").inputValue(), "");
  await button(page, "Change card").click();
  assert.ok(await page.getByRole("radio", { name: /0002/ }).isChecked());
  await page.keyboard.press("Escape");

  await oli.call("DELETE", "/billing/auto-recharge"); // on another device, while she looks at this page
  await page.clock.fastForward(15_000);
  await shows(page, "Runs stop when your credits are used up.");
  await page.route("**/billing/overview*", lose);
  await returnTo(page);
  await shows(page, "this page may be out of date");
});

test("a refusal gives its real reason, and a higher budget resumes a stopped run", async (t) => {
  const pam = await newCustomer(product, "pam");
  const key = await pam.newKey("50", "CI");
  await pam.run(key, "First");
  assert.match((await pam.run(key, "Second")).body.error!, /next step needs up to 30 credits, but this API key has 24 of its 50 left/);
  const page = await open(t, pam.link);
  assert.match(await textOf(section(page, "History")), /Second Jan 1 · 1 step · Stopped before its end · CI −3 First Jan 1 · 2 steps · CI/);

  assert.match(await textOf(section(page, "API keys")), /Too little is left for a run: a step needs up to 30.* renews on Feb 1, 2027/);
  await button(page, "Budget CI").click();
  await page.getByLabel("Credits a month", { exact: true }).fill("0100");
  await button(page, "Save budget").click();
  await shows(page, "26 of 100 used this month");
  assert.doesNotMatch(await textOf(section(page, "API keys")), /Too little/);
  assert.equal((await pam.run(key, "Second")).status, 200);
  await ballast.debit("pam", "450");
  assert.match((await pam.run(key, "Third")).body.error!, /next step needs up to 10 credits, but your balance is 4\./);

  await button(page, "Revoke CI").click();
  await button(page, "Revoke").click();
  await shows(page, "The key is revoked.");
  assert.match(await textOf(section(page, "History")), /Second Jan 1 · 2 steps · CI −23/);
});

test("a key whose secret was lost is replaced, and the secret can be copied", async (t) => {
  const quy = await newCustomer(product, "quy");
  const page = await open(t, quy.link, { permissions: ["clipboard-read", "clipboard-write"] });
  const create = async (name: string) => {
    await button(page, "Create key").click();
    await page.getByLabel("Name").fill(name);
    await button(page, "Create").click();
  };
  await create(" ");
  await shows(page, "The name is missing.");
  await page.keyboard.press("Escape");
  await intercept(page, "/billing/keys", lose);
  await create("CI");
  await shows(page, "We got no answer from the server.");
  await page.keyboard.press("Escape");
  await create("CI");
  await button(page, "Copy").click();
  await shows(page, "Copied");
  const secret = await page.evaluate(() => navigator.clipboard.readText());
  await button(page, "Done").click();
  await create("Staging");
  await button(page, "Done").click();
  assert.match(await textOf(page.locator("#keys")), new RegExp(`^CI sk_…${secret.slice(-4)} [^…]* Staging sk_…[^…]*$`));
  assert.equal((await quy.run(secret, "First")).status, 200);
});

test("the input that opens a dialog never confirms it", async (t) => {
  const tia = await newCustomer(product, "tia");
  const page = await open(t, tia.link, phone);
  const sent: string[] = [];
  page.on("request", (request) => request.method() === "GET" || sent.push(new URL(request.url()).pathname));
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(60_000); // however slow this machine is, the second tap follows at once

  await button(page, "Subscribe").tap();
  const { x, y } = (await dialog(page).getByRole("button", { name: "Subscribe" }).boundingBox())!;
  await page.touchscreen.tap(x + 10, y + 10);
  await page.keyboard.press("Escape");
  assert.deepEqual(sent, []);
  await page.clock.resume();

  for (const name of ["Buy credits", "Subscribe", "Change card"]) {
    await button(page, name).focus();
    for (let repeats = 0; repeats < 4; repeats++) await page.keyboard.down("Enter");
    await page.keyboard.up("Enter");
    await page.keyboard.press("Enter");
    assert.deepEqual([sent, await dialog(page).count()], [[], 1], name);
    await page.keyboard.press("Escape");
  }

  await button(page, "Create key").click();
  await page.getByLabel("Name").fill("CI");
  await page.keyboard.press("Enter");
  await shows(page, "Copy your key");
  await page.keyboard.press("Enter");
  assert.ok(await page.getByText("Copy your key").isVisible());
  assert.deepEqual([sent, tia.paid()], [["/billing/keys"], []]);
});

/** Taps a dialog's button, and again at the same place after the answer. The page's clock stands still in between. */
async function tapTwice(page: Page, name: string, answered: () => Promise<unknown>) {
  const target = dialog(page).getByRole("button", { name, exact: true });
  await target.tap({ trial: true });
  const { x, y } = (await target.boundingBox())!;
  await page.clock.pauseAt(await page.evaluate(() => Date.now() + 60_000));
  await page.touchscreen.tap(x + 10, y + 10);
  await answered();
  await page.evaluate(() => document.body.addEventListener("click", () => (document.title = "tapped"), { once: true }));
  await page.touchscreen.tap(x + 10, y + 10);
  assert.notEqual(await page.title(), "tapped", `The second tap on ${name} has reached the page.`);
  await page.clock.resume();
}

test("a second tap or Enter does not try a declined card again", async (t) => {
  const tod = await newCustomer(product, "tod", "visa-0002");
  for (const [opener, name, form] of [["Buy credits", "Pay $10.00", "#buy"], ["Subscribe", "Subscribe", "#subscribe"]] as const) {
    const page = await open(t, tod.link, phone);
    await page.clock.install();
    await button(page, opener).tap();
    const answered = () => page.locator(`${form}[aria-busy=false]`).waitFor();
    await tapTwice(page, name, answered);

    await dialog(page).getByRole("button", { name }).press("Enter");
    await answered();
    await page.keyboard.press("Enter");
    await answered();
  }
  assert.deepEqual([...product.payments.keys()].filter((key) => key.startsWith("tod/")), ["tod/pack/1", "tod/pack/2", "tod/plan/1", "tod/plan/2"]);
});

test("a second tap does not fall through a dialog that closes", async (t) => {
  const tex = await newCustomer(product, "tex");
  await tex.call("PUT", "/billing/plan");
  for (const name of ["Back", "Cancel plan"]) {
    const page = await open(t, tex.link, phone);
    await page.clock.install();
    await button(page, "Cancel plan").tap();
    await tapTwice(page, name, () => page.locator("#confirm-dialog").waitFor({ state: "hidden" }));
  }
  assert.equal((await tex.overview()).plan.active, false);
});

test("a dialog charges only the card that it names, and keeps the chosen pack", async (t) => {
  const uli = await newCustomer(product, "uli", "visa-0002");
  const page = await open(t, uli.link);
  await button(page, "Buy credits").click();
  await page.getByRole("radio", { name: /10,000/ }).check();
  await page.route("**/billing/packs", (route) => uli.call("PUT", "/demo/card", { card: "visa-4242" }).then(() => route.continue()), { times: 1 });
  await button(page, "Pay $80.00").click();
  await page.locator("#buy[aria-busy=false]").waitFor({ state: "attached" });
  assert.deepEqual(uli.paid(), []);
  assert.match(await textOf(dialog(page)), /Card ending in 4242.* Your card has changed/);
  await button(page, "Pay $80.00").click();
  await shows(page, "Your credits are added.");
  assert.equal(await uli.balance(), "10500");
});

test("a payment without an answer is under way on every device, and the server finishes it", async (t) => {
  const val = await newCustomer(product, "val");
  const { checkout } = product.services;
  const timeOut = () => Promise.reject(new Error("timeout"));
  t.mock.method(console, "error", () => {});
  t.mock.method(product.services, "checkout", (payment: Parameters<typeof checkout>[0]) => checkout(payment).then(timeOut));
  t.mock.method(product.services, "findPayment", (_: string, key: string) => (product.payments.has(key) ? timeOut() : Promise.resolve(undefined)));
  const page = await open(t, val.link);
  await payForPack(page);
  await page.locator("#buy[aria-busy=false]").waitFor({ state: "attached" });
  const otherDevice = await open(t, val.link, phone);
  assert.match(await textOf(otherDevice.locator("#notices")), /Your payment for a pack is under way/);
  await subscribe(page);
  assert.equal(await textOf(page.locator("#toast")), "Your payment is under way.");

  t.mock.restoreAll();
  await product.collect();
  await otherDevice.getByText("3,500").waitFor();
  assert.deepEqual([val.paid().length, await textOf(otherDevice.locator("#notices"))], [2, ""]);
  await bookDispute(ballast, val.paid()[0]!.reference);
});

test("a form that was filled in before the catalog changed saves and buys nothing", async (t) => {
  const wil = await newCustomer(product, "wil");
  const page = await open(t, wil.link);
  await page.getByRole("switch").check();
  await button(page, "Buy credits").click();
  const { small } = structuredClone(packs);
  t.after(() => Object.assign(packs.small, small));
  packs.small.credits = "800";
  await button(page, "Pay $10.00").click();
  await page.locator("#buy[aria-busy=false]").waitFor({ state: "attached" });
  const paid = wil.paid();
  await page.keyboard.press("Escape");

  Object.assign(packs.small, small, { price: "12.00" });
  await ballast.debit("wil", "1");
  await returnTo(page);
  await page.locator("#balance").getByText(/99$/).waitFor();
  assert.equal(await textOf(page.locator("select[name=pack] option:checked")), "1,000 credits for $10.00");
  await button(page, "Save").click();
  await page.locator("#recharge[aria-busy=false]").waitFor();
  assert.deepEqual([paid, (await wil.overview()).recharge.terms], [[], undefined]);
});

test("a plan whose payment is under way can be cancelled", async (t) => {
  const wyn = await newCustomer(product, "wyn");
  t.mock.method(console, "error", () => {});
  t.mock.method(product.services, "checkout", () => Promise.reject(new Error("timeout")));
  await wyn.call("PUT", "/billing/plan");
  const page = await open(t, wyn.link);
  await shows(page, "This month's payment is under way");
  assert.ok(await button(page, "Cancel plan").isEnabled());
  await button(page, "Cancel plan").click();
  await dialog(page).getByRole("button", { name: "Cancel plan" }).click();
  await shows(page, "Your plan is cancelled.");
  t.mock.restoreAll();
  await product.collect();
  assert.deepEqual(wyn.paid(), []);
});

test("an order that never left the browser is dropped", async (t) => {
  const wes = await newCustomer(product, "wes");
  const page = await open(t, wes.link);
  await page.route("**/billing/packs", lose, { times: 1 });
  await payForPack(page);
  await shows(page, "We got no answer from the server.");
  await button(page, "Cancel").click();
  await button(page, "Buy credits").click();
  assert.equal(await page.getByRole("radio").count(), 3);
  await page.getByRole("radio", { name: /2,500/ }).check();
  await button(page, "Pay $22.00").click();
  await shows(page, "Your credits are added.");
  assert.deepEqual(wes.paid().map(({ price }) => price), ["22.00"]);
});

test("a message ends with its cause, and cancelling the plan says that auto-recharge goes on", async (t) => {
  const xia = await newCustomer(product, "xia", "visa-0002");
  await xia.call("PUT", "/billing/plan");
  await ballast.setLabels("xia", { remove: ["card"] });
  const page = await open(t, xia.link);
  await saveRecharge(page, true);
  assert.match(await textOf(page.locator(".settings")), /Add a card first.* Your card was declined for Pro/);
  await button(page, "Add card").click();
  await button(page, "Save card").click();
  await shows(page, "Your card is saved.");
  assert.doesNotMatch(await textOf(page.locator(".settings")), /Add a card first|declined/);

  await saveRecharge(page, true);
  await subscribe(page);
  await button(page, "Cancel plan").click();
  assert.match(await textOf(dialog(page)), /Auto-recharge stays on/);
});

test("a run in the background keeps the history's pages and the focus, and each key's run has its own row", async (t) => {
  const yun = await newCustomer(product, "yun");
  const [first, second] = [await yun.newKey("1000", "Internationalisation"), await yun.newKey("1000", "Staging")];
  for (let run = 1; run <= 7; run++) await yun.run(first, `Run ${run}`);
  const page = await open(t, yun.link, { viewport: { width: 320, height: 640 } });
  await button(page, "Show more").click();
  await button(page, "Show more").waitFor({ state: "hidden" });
  await button(page, "Revoke Staging").focus();
  await yun.run(second, "Run 7");
  await returnTo(page);
  await shows(page, "23 of 1,000 used");
  const history = await textOf(section(page, "History"));
  assert.match(history, /Run 1 .* Free credits/);
  for (const key of ["Internationalisation", "Staging"]) assert.ok(history.includes(`Run 7 Jan 1 · 2 steps · ${key} −23`), history);
  assert.equal(await page.evaluate(() => document.activeElement?.ariaLabel), "Revoke Staging");
  assert.equal(await page.locator("#keys b").first().evaluate((name) => name.getClientRects().length), 1, "The name breaks within a word.");
});

// The tests below move the clock.

function advanceTo(day: Date) {
  const env = { PATH: process.env.PATH, BALLAST_ENDPOINTS: process.env.BALLAST_ENDPOINTS, ...(JSON.parse(process.env.OPERATOR_ENV!) as object) };
  return promisify(execFile)("ballast", ["clock", "advance", "--to", day.toISOString()], { env });
}

test("the page says why auto-recharge waits after credit has expired unused", async (t) => {
  const ray = await newCustomer(product, "ray");
  await ray.call("PUT", "/billing/auto-recharge", { pack: "small", threshold: "100", limit: "1" });
  await advanceTo(new Date("2027-01-15"));
  const page = await open(t, ray.link);
  await shows(page, "Auto-recharge waits until you start another run");
  assert.match(await textOf(section(page, "History")), /Free credits Jan 15 · Expired −500/);
  assert.doesNotMatch(await textOf(page.locator("#recharge")), /charged at once/);
  assert.match((await ray.run(await ray.newKey(), "First")).body.error!, /Auto-recharge is charging your card/);
  await until(async () => (await ray.balance()) === "1000");
  await returnTo(page);
  await shows(page, "Jan 15 · $10.00");
  assert.match(await textOf(section(page, "History")), /Auto-recharge Jan 15 · \$10.00 \+1,000/);
});

test("payments, history and page agree in every month", async (t) => {
  await advanceTo(new Date("2027-01-15T01:00:00Z"));
  const sue = await newCustomer(product, "sue");
  const page = await open(t, sue.link);
  const setCard = (card: string) => sue.call("PUT", "/demo/card", { card });
  const returnWith = (repair: () => Promise<unknown>) => repair().then(() => returnTo(page)).then(() => subscribe(page));
  const months: [event: () => Promise<unknown>, payments: number, disputes: number, state: RegExp][] = [
    [() => subscribe(page), 2, 0, /Renews Mar 15/],
    [() => setCard("visa-0002"), 2, 0, /No plan Your card was declined/],
    [() => Promise.resolve(), 2, 0, /No plan Your card was declined/],
    [() => returnWith(() => setCard("visa-4242")), 4, 0, /Renews Jun 15/],
    [() => suspend(ballast, "sue"), 4, 0, /No plan/],
    [() => unsuspend(ballast, "sue"), 4, 0, /No plan/],
    [() => subscribe(page), 6, 0, /Renews Sep 15/],
    [() => bookDispute(ballast, sue.paid().at(-1)!.reference), 6, 1, /No plan/],
    [() => returnWith(() => resume(ballast, "sue")), 8, 1, /Renews Nov 15/],
    [() => sue.call("DELETE", "/billing/plan"), 8, 1, /No plan/],
  ];
  for (const [month, [event, payments, disputes, state]] of months.entries()) {
    await event();
    await advanceTo(new Date(Date.UTC(2027, month + 1, 15, 1)));
    await renewPlans(product.services, product.services.sendMail);
    await page.reload();
    await section(page, "Balance").waitFor();
    while (await button(page, "Show more").isVisible()) {
      await button(page, "Show more").click();
      await page.locator("#more[aria-busy=false]").waitFor({ state: "attached" });
    }

    const rows = await sue.history();
    const sum = (values: (string | undefined)[]) => values.reduce((total, value) => total + Number(value ?? 0), 0);
    const shown = await textOf(section(page, "History"));
    const found = {
      payments: sue.paid().length,
      purchases: rows.filter(({ kind }) => kind === "purchase").length,
      shownPurchases: shown.match(/Pro plan \w+ \d+ · \$16.00 \+2,000/g)?.length,
      shownDisputes: shown.match(/Payment disputed \w+ \d+ · \$16.00 returned/g)?.length ?? 0,
      money: sum(rows.map(({ price }) => price)),
      balance: Number((await textOf(page.locator("#balance"))).replace(",", "")),
    };
    const [money, balance] = [sum(sue.paid().map(({ price }) => price)) - 16 * disputes, sum(rows.map(({ amount }) => amount))];
    const wanted = { payments, purchases: payments, shownPurchases: payments, shownDisputes: disputes, money, balance };
    assert.deepEqual({ month, ...found }, { month, ...wanted });
    assert.match(await textOf(section(page, "Plan and card")), state);
    assert.equal(/declined, so your Pro plan has stopped/.test(await textOf(page.locator("#notices"))), month === 1);
  }
  assert.equal(log.filter((line) => line === "mail to sue@example.com: Your Pro plan has stopped. Your card was declined.").length, 1);
});

test("a subscription whose starting date has passed shows its new terms first", async (t) => {
  const abe = await newCustomer(product, "abe");
  for (const method of ["PUT", "DELETE"]) await abe.call(method, "/billing/plan");
  const end = new Date((await abe.overview()).plan.paidUntil!);
  const page = await open(t, abe.link);
  await button(page, "Subscribe").click();
  await page.route("**/billing/plan", (route) => advanceTo(end).then(() => route.continue()), { times: 1 });
  await dialog(page).getByRole("button", { name: "Subscribe" }).click();
  await page.locator("dialog [aria-busy=false]").waitFor({ state: "attached" });
  assert.equal(abe.paid().length, 1);
  assert.match(await textOf(dialog(page)), /starting today.* The starting date has changed/);
  await dialog(page).getByRole("button", { name: "Subscribe" }).click();
  await shows(page, "Your plan is active.");
  assert.equal(abe.paid().length, 2);
});

test("a refund on a later day leaves that day's usage as it is", async (t) => {
  const zed = await newCustomer(product, "zed");
  const key = await zed.newKey();
  await ballast.debit("zed", "400", { code: "smart-model", reference: "Long run" });
  await advanceTo(new Date(Date.parse((await zed.overview()).now) + 24 * 60 * 60 * 1000));
  await ballast.refundReference("zed", "Long run");
  await zed.run(key, "Short run");
  const page = await open(t, zed.link);
  await page.locator(".day:last-child").hover();
  assert.match(await textOf(page.locator("#legend")), /^\w+ \d+ 23 credits Fast model 3 Smart model 20 Web search 0 Refunded 400$/);
});
