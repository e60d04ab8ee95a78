// No page shows a part as the whole, and controls agree with their page. whole_test.go opens the accounts.
import assert from "node:assert/strict";
import { button, follow, given, home, link, page, row, see } from "./session.mjs";

const main = () => page.locator("main").innerText();

/** @type {(text: string) => Promise<unknown>} */
async function search(text) {
  await page.locator("#q").fill(text);
  return Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
}

/** @type {(label: string, value: string) => Promise<unknown>} */
const choose = (label, value) => Promise.all([page.waitForEvent("load"), page.getByRole("combobox", { name: label }).selectOption(value)]);

/** @type {Record<string, () => Promise<void>>} */
export const wholeCases = {
  async "a search shows an account and the reference that is its id"() {
    await page.goto(given.links.first);
    await see("Find a customer");
    await search("1107");
    assert.match(await main(), /Ada Lovelace[^]*Found “1107”[^]*2201/);
    assert.equal(await link("Suspend").count(), 0);
    await follow(link("Ada Lovelace"));
    await link("Suspend").waitFor();
  },

  async "a reference hides no name"() {
    await search("Lovelace");
    assert.match(await main(), /Found “Lovelace”[^]*2201[^]*Ada Lovelace/);
  },

  async "Refund all on a key's page refunds the whole run"() {
    await page.goto(`${home}?q=key-1&text=shared-run`);
    await follow(link("Refund all"));
    assert.match(await main(), /17\.00 USD of 2 charges/);
    await page.getByLabel("Reason").fill("It failed");
    await follow(button("Refund 17.00 USD"));
    await see("Done. A refund of 17.00 USD was made to team");
  },

  async "a refunded charge says so in the matches"() {
    await search("old-job");
    assert.match(await row("-3.00").innerText(), /Refunded/);
    assert.match(await row("-4.00").innerText(), /1\.00 of it refunded/);
    assert.equal(await link("Refund").count(), 1);
  },

  async "a charge of a closed key is refunded from where the search leads"() {
    await search("last-job");
    assert.equal(await link("Refund").count(), 1);
    await follow(link("Refund"));
    await page.getByLabel("Reason").fill("It failed");
    await follow(button("Review"));
    await follow(button("Refund 2.00 USD"));
    await see("Done. A refund of 2.00 USD was made to team");
  },

  async "the ranking of a ledger has its closed customers"() {
    await page.goto(home);
    await choose("Ledger", "usd");
    await follow(link("Largest spenders"));
    assert.match(await page.locator(".ranking tbody tr").first().innerText(), /whale/);
  },

  async "every column of the books leads to its closing balance"() {
    await page.goto(`${home}books?ledger=usd`);
    await see("Adds up");
    const lines = await page.locator(".book tbody tr:not(.part)").evaluateAll((rows) => rows.map((line) => {
      const sign = line.querySelector(".sign").textContent === "−" ? -1 : 1;
      return [...line.querySelectorAll(".number")].map((cell) => sign * Math.round(parseFloat(cell.textContent) * 100));
    }));
    const closing = lines.pop();
    assert.equal(closing.length, 3);
    assert.deepEqual(closing.map((_, column) => lines.reduce((sum, line) => sum + line[column], 0)), closing);
  },

  async "the controls agree with the page after Back"() {
    for (const [path, label, later] of [["books?at=2025-01", "Period", "2025-02"], ["", "Status", "in-debt"], ["?q=team", "Month", "2025-02"]]) {
      await page.goto(home + path);
      const control = page.getByRole("combobox", { name: label });
      const before = await control.inputValue();
      await choose(label, later);
      await page.goBack();
      assert.equal(await control.inputValue(), before, label);
    }
  },

  async "a month that is chosen after a day counts"() {
    await page.goto(`${home}?top=50`);
    await page.getByLabel("Or a day").fill("2025-03-14");
    await choose("Period", "2025-02");
    assert.match(await main(), /February 2025 in Europe\/Berlin/);
  },

  async "arrow keys choose a period, and Enter shows it"() {
    await page.goto(`${home}books?at=2025-03`);
    await page.evaluate(() => addEventListener("submit", () => sessionStorage.submits = Number(sessionStorage.submits ?? 0) + 1));
    await page.getByRole("combobox", { name: "Period" }).press("ArrowDown");
    assert.equal(await page.evaluate(() => sessionStorage.submits), undefined);
    await page.keyboard.press("ArrowDown");
    await page.keyboard.press("Enter");
    await see("Books of January 2025");
  },

  async "these pages fit a phone"() {
    await page.setViewportSize({ width: 360, height: 740 });
    for (const path of ["?q=1107&typed=", "?q=old-job", "?q=key-1&text=shared-run", "?q=team", "books?ledger=usd", "?top=2&ledger=usd"]) {
      await page.goto(home + path);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360, path);
    }
  },
};
