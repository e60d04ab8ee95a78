// The billing page in Chromium. Run it with `npm run test:page`, which starts its cluster.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { after, test, type TestContext } from "node:test";
import { Ballast } from "ballastdb";
import { type BrowserContextOptions, chromium, type Locator, type Page } from "playwright-core";
import { startProduct } from "../demo/product.js";
import { bookDispute } from "../src/support.js";
import { newCustomer, until } from "./helpers.js";

const ballast = new Ballast();
const steps = [
  { name: "plan", code: "fast-model", estimate: "10", work: (text: string) => Promise.resolve({ text, cost: "3" }) } as const,
  { name: "write", code: "smart-model", estimate: "30", work: (text: string) => Promise.resolve({ text, cost: "20" }) } as const,
];
const product = await startProduct(ballast, process.env.BALLAST_ENDPOINTS!, { log() {}, replace: { steps } });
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
  assert.equal(await textOf(rows.nth(9)), "Credits bought Jan 1 · $10.00 +1,000");

  await saveRecharge(page, true, { pack: "medium", threshold: "100", limit: "2" });
  await page.reload();
  await page.getByText("at most $44.00 in 30 days").waitFor();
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
  await press(button(page, "Add card"), "Enter");
  await press(button(page, "Save card"), "Enter");
  await page.getByText("Your card is saved.").waitFor();
  await press(button(page, "Buy credits"), "Enter", "ArrowDown");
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
  for (const id of ["fay", "eve", (await fay.overview()).keys[0]?.id]) assert.equal((await send(page, "DELETE", `/billing/keys/${id}`)).status, 404);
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
  await page.getByText("Auto-recharge is paused").waitFor();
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
  await send(page, "PUT", "/billing/auto-recharge", { ...terms, price: "0.01", amount: "1", count_cap: null });
  await until(async () => (await hal.balance()) === "1050");
  await send(page, "POST", "/billing/packs", { pack: "small", order: "1", price: "0.01", credits: "99999" });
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
