// Looks at the console as people do. browser_test.go reads a line of JSON for each case.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { actionCases } from "./actions.mjs";
import { customerCases } from "./customers.mjs";
import { loginCases } from "./login.mjs";
import { outageCases } from "./outage.mjs";
import { pictures } from "./pictures.mjs";
import { browser, button, context, follow, given, home, link, order, page, patience, row, see, tell, wrong } from "./session.mjs";
import { supportCases } from "./support.mjs";
import { wholeCases } from "./whole.mjs";

const choose = (name) => follow(link(name));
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
      await order({ do: "set the clocks", member: given.asked, hours });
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
    await search("invoice-1107");
    await see("Found invoice-1107");
  },

  async "a link in a ticket opens the customer, but no form"() {
    const tab = await context.newPage();
    for (const [path, says] of [["?q=acme-gmbh", "Open holds"], ["freeze?account=acme-gmbh", "This browser is not signed in"]]) {
      await tab.route("https://tickets.test/", (route) => route.fulfill({ contentType: "text/html", body: `<a href="${home}${path}">Open</a>` }));
      await tab.goto("https://tickets.test/");
      await link("Open", tab).click();
      await see(says, tab);
    }
    await tab.close();
  },

  async "names that are code stay text"() {
    for (const name of given.names) {
      await search(name);
      assert.equal((await page.locator("h1").first().textContent()).trim(), name);
    }
  },

  async "filters and the chart narrow the activity"() {
    await search("acme-gmbh");
    const shown = () => page.locator(".activity tbody tr").count();
    await choose("Charges");
    assert.equal(await shown(), 2);
    await choose("All");
    await page.getByPlaceholder("Reference or id").fill("BOOKING");
    await follow(button("Filter"));
    assert.equal(await shown(), 1);
    await follow(page.getByLabel("Usage by day and code").locator("a", { hasText: "99.80" }));
    await see("invoice-1107");
    assert.equal(await row("deposit-acme-gmbh").count(), 0);
  },

  async "a month is divided by reference"() {
    await search("acme-gmbh");
    await page.getByLabel("Month", { exact: true }).selectOption({ index: 1 });
    await page.waitForURL((url) => url.searchParams.has("at"));
    await choose("By reference");
    await follow(link("invoice-1107"));
    await see("Total of invoice-1107");
  },

  async "the books of a month add up"() {
    await choose("Books");
    await Promise.all([page.waitForEvent("load"), page.getByLabel("Period", { exact: true }).selectOption(given.at)]);
    await see(`${given.month} in Europe/Berlin`);
    const amounts = await page.locator(".book tr:not(.part) .total").allInnerTexts();
    assert.deepEqual(amounts, ["0.00", "4550.00", "440.00", "0.00", "0.00", "4110.00"]);
    assert.equal(await row("storage").locator(".total").innerText(), "440.00");
    const waits = page.waitForEvent("download");
    await link("Download workbook").click();
    const file = await waits;
    assert.equal(file.suggestedFilename(), `usd-${given.at}.xlsx`);
    assert.equal((await readFile(await file.path(), "latin1")).slice(0, 2), "PK");
  },

  ...actionCases,

  async "a phone shows every page without scrolling sideways"() {
    const { width, height } = page.viewportSize();
    await page.setViewportSize({ width: 360, height: 740 });
    for (const path of ["", "?q=acme-gmbh", "?q=invoice-1107", "?q=invoice-1", "?q=twice", "books", `books?at=${given.at}`, "cluster"]) {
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
    await see("The present state is not known");
    await see("open the console at another member");
    assert.equal(await page.locator("h1:visible").count(), 1, "the old headline is shown");
    await order({ do: "start", member: given.asked });
    await page.getByText("The present state is not known").waitFor({ state: "hidden" });
    await see("Nothing is wrong");
    assert.ok(await page.evaluate(() => window.stays), "the page was loaded again");
  },

  ...outageCases,
};

// How long a reader waits for the first content of each page: at the first visit ever, with a handshake and no file kept, and at the next one.
async function measure() {
  await page.goto(given.links.first);
  await see("Find a customer");
  const session = await context.storageState();
  for (const path of given.measure) {
    const times = [[], []];
    for (let left = 5; left > 0; left--) {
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

const oneMemberCases = { ...customerCases, ...supportCases };
const plans = { pictures, measure: { measure }, issuer: loginCases, limited: oneMemberCases, whole: wholeCases }; // by the field that asks for each
const plan = Object.entries(plans).find(([field]) => given[field])?.[1] ?? cases;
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
