// Looks at the console as people do. browser_test.go starts it with what it needs as JSON, and reads a line of JSON for each case.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import { chromium } from "playwright-core";

const given = JSON.parse(process.argv[2]);
const home = given.links.first.replace(/enter.*/, "");
const patience = 60_000;

const browser = await chromium.launch({
  executablePath: given.chromium,
  args: ["--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run"],
});
const context = await browser.newContext({
  ignoreHTTPSErrors: true, // the browser's own list of authorities lacks the cluster's
  viewport: { width: 1000, height: 760 },
  timezoneId: "Europe/Berlin",
  permissions: ["clipboard-read", "clipboard-write"],
});
const page = await context.newPage();
page.setDefaultTimeout(patience);

// Nothing may run that a customer's name says, come from elsewhere, or be forbidden by our own policy.
const wrong = [];
page.on("dialog", (dialog) => { wrong.push(`a dialog: ${dialog.message()}`); dialog.dismiss(); });
page.on("pageerror", (error) => wrong.push(`an error: ${error}`));
page.on("console", (message) => { if (/Content Security Policy/.test(message.text())) wrong.push(message.text()); });
page.on("request", (request) => { if (!/^(data:|blob:)/.test(request.url()) && !request.url().startsWith(home)) wrong.push(`a request to ${request.url()}`); });

const tell = (line) => console.log(JSON.stringify(line));
const done = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const order = async (line) => { // and wait until it is done
  tell(line);
  await done.next();
};
const see = (text, where = page) => where.getByText(text).first().waitFor();
const choose = (name) => Promise.all([page.waitForEvent("load"), page.getByRole("link", { name, exact: true }).click()]);
const row = (text) => page.locator("tr", { hasText: text });
const search = async (text) => { // by keyboard alone
  await page.keyboard.press("/");
  await page.keyboard.type(text);
  await page.keyboard.press("Enter");
  await page.waitForURL((url) => url.searchParams.get("q") === text);
};

const cases = {
  async "a link signs in, once"() {
    await page.goto(given.links.first);
    await see("Find a customer");
    const other = await browser.newContext({ ignoreHTTPSErrors: true });
    const stranger = await other.newPage();
    for (const [url, says] of [[given.links.first, "This link has ended"], [given.links.revoked, "This link has ended"], [home, "ballast console"]]) {
      await stranger.goto(url);
      await see(says, stranger);
    }
    await other.close();
  },

  async "a session ends when its token is revoked"() {
    const other = await browser.newContext({ ignoreHTTPSErrors: true });
    const visitor = await other.newPage();
    await visitor.goto(given.links.second);
    await see("Find a customer", visitor);
    await order({ do: "revoke" });
    for (const end = Date.now() + patience; await visitor.getByText("Your session has ended").count() === 0;) {
      assert.ok(Date.now() < end, "the session goes on");
      await visitor.reload();
    }
    await other.close();
  },

  async "a session and an unused link end when their time is over"() {
    for (const [hours, url, says] of [
      [1, given.links.unused, "This link has ended"], [1, home, "Find a customer"], [9, home, "Your session has ended"], [0, home, "Find a customer"],
    ]) {
      await order({ do: "set the clock", member: given.asked, hours });
      await page.goto(url);
      await see(says);
    }
  },

  async "a refused and doubly charged customer leads to the answer"() {
    await choose("Books");
    await search("order-5521"); // all that the customer could tell
    await see("insufficient funds");
    await see("850.20 was available");
    assert.match(await row("insufficient funds").textContent(), /2000\.00/);
    const twice = row("likely duplicate");
    await twice.first().waitFor();
    assert.equal(await twice.count(), 1);
    const undo = twice.locator("[data-copy]");
    await undo.press("Enter");
    assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^ballast reverse \d+/);
    await search("invoice-1107");
    await see("Found invoice-1107");
  },

  async "names that are code stay text"() {
    for (const name of given.names) {
      await search(name);
      assert.equal((await page.locator("h1").first().textContent()).trim(), name);
    }
  },

  async "the books of a month add up"() {
    await choose("Books");
    await see("every account counted");
    await choose(given.month);
    const balances = await row("Balances of all accounts").locator("td").allTextContents();
    assert.deepEqual(balances, ["0.00", "4110.00", "4110.00"]);
    assert.deepEqual(await row("of which holds set aside").locator("td").allTextContents(), ["0.00", "249.60", "249.60"]);
    await see("every account counted");
    await see("with code 20");
    assert.equal(await row("Sum").locator("td").last().textContent(), "0.00");
    const waits = page.waitForEvent("download");
    await page.getByText("Download what is shown").click();
    const file = await readFile(await (await waits).path(), "utf8");
    assert.match(file, /^usd,USD,Balances of all accounts,0.00,4110.00,4110.00$/m);
  },

  async "a phone shows every page without scrolling sideways"() {
    const { width, height } = page.viewportSize();
    await page.setViewportSize({ width: 360, height: 740 });
    for (const path of ["", "?q=acme-gmbh", "?q=invoice-1107", "books", `books?at=${given.at}`, "cluster"]) {
      await page.goto(home + path);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360, `the width of ${path || "the first page"}`);
    }
    await page.setViewportSize({ width, height });
  },

  async "a member that dies is seen without reloading"() {
    await choose("Cluster");
    await see("Nothing is wrong");
    assert.equal(await page.getByText("in 399 days").count(), 3); // every member's certificate
    await page.evaluate(() => { window.stays = true; });
    await order({ do: "kill", member: given.other });
    await see("no answer");
    await see(`${given.other}: `);
    await order({ do: "start", member: given.other });
    await order({ do: "kill", member: given.asked });
    await see("This member does not answer");
    await order({ do: "start", member: given.asked });
    await page.getByText("This member does not answer").waitFor({ state: "hidden" });
    await see("Nothing is wrong");
    assert.ok(await page.evaluate(() => window.stays), "the page was loaded again");
  },
};

// Pictures for the documentation, in place of the cases.
async function pictures() {
  const take = async (name) => {
    await page.evaluate(() => { // what only programs for tests say
      const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
      while (texts.nextNode()) texts.currentNode.data = texts.currentNode.data.replace(" (tags faults)", "");
    });
    await page.screenshot({ path: `${given.pictures}/${name}.png`, fullPage: true });
  };
  await page.goto(given.links.first);
  await see("Find a customer");
  for (const [name, path, ready] of [
    ["customer", "?q=acme-gmbh", "Open holds"], ["books", `books?at=${given.at}&zone=Europe/Berlin`, "adds up"], ["cluster", "cluster", "Nothing is wrong"],
  ]) {
    for (const [kind, colorScheme, width] of [["light", "light", 1000], ["dark", "dark", 1000], ["phone", "light", 390]]) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize({ width, height: 500 });
      await page.goto(home + path);
      await see(ready);
      await take(`${name}-${kind}`);
    }
  }
  await page.setViewportSize({ width: 1000, height: 500 });
  await order({ do: "kill", member: given.other });
  await see("no answer");
  await take("cluster-fault");
}

// How long a reader waits for the first content of each page: at the first visit ever, with a handshake and no file kept, and at the next one.
async function measure() {
  await page.goto(given.links.first);
  await see("Find a customer");
  const session = await context.storageState();
  for (const path of given.measure) {
    const times = [[], []];
    for (let left = path.includes("count=all") ? 1 : 5; left > 0; left--) {
      const fresh = await browser.newContext({ ignoreHTTPSErrors: true, storageState: session });
      const visitor = await fresh.newPage();
      for (const list of times) {
        await visitor.goto(home + path, { timeout: 0 });
        list.push(await visitor.evaluate(() => new Promise((done) => {
          new PerformanceObserver((seen) => done(seen.getEntries()[0].startTime)).observe({ type: "paint", buffered: true });
        })));
      }
      await fresh.close();
    }
    const [first, next] = times.map((list) => Math.round(Math.min(...list))); // the least is what other work on the machine disturbed least
    tell({ case: path, took: first, again: next });
  }
}

const plan = given.pictures ? { pictures } : given.measure ? { measure } : cases;
try {
  for (const [name, look] of Object.entries(plan)) {
    const began = Date.now();
    let error;
    try {
      await look();
      assert.deepEqual(wrong.splice(0), []);
    } catch (failed) {
      error = `${failed.stack}\n\nThe page ${page.url()} says:\n${await page.locator("body").innerText().catch(String)}`;
    }
    if (error || look !== measure) tell({ case: name, took: Date.now() - began, error });
  }
} finally {
  await browser.close();
  process.stdin.destroy();
}
