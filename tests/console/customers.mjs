// The first page and labels. customers_test.go opens the accounts: cus_0001 and those after it have the hostile names.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { button, follow, given, home, link, newUser, openTab, page, row, see } from "./session.mjs";

/** @type {() => Promise<number>} */
const shown = () => page.locator(".accounts tbody tr").count();

/** @type {Record<string, () => Promise<void>>} */
export const customerCases = {
  async "filters narrow the list and its download"() {
    await page.goto(given.links.first);
    await see("302 open customers");
    await page.getByLabel("Has the label").fill("plan=pro");
    await follow(button("Filter"));
    await follow(link("Next page"));
    await see("100 accounts");
    await Promise.all([page.waitForEvent("load"), page.getByLabel("Status").selectOption("frozen")]);
    assert.equal(await shown(), 4);
    const [file] = await Promise.all([page.waitForEvent("download"), link("Download CSV").click()]);
    assert.deepEqual((await readFile(await file.path(), "utf8")).match(/^cus_\d+/gm), ["cus_0000", "cus_0075", "cus_0150", "cus_0225"]);
    await follow(link("plan=pro"));
    assert.equal(await shown(), 12);
  },

  async "the key / does not end up in the search box"() {
    await page.goto(home); // this page gives the box the focus
    await page.locator("#q:focus").waitFor();
    await page.keyboard.type("//acme/key");
    assert.equal(await page.locator("#q").inputValue(), "acme/key");
  },

  async "a hostile label leads to its own list"() {
    for (const i of [3, 7]) { // one that is shown with replacements, and one that looks like a query
      await page.goto(`${home}?q=cus_000${i + 1}`);
      await follow(page.locator(".label", { hasText: "note" }));
      await follow(button("Filter")); // the form keeps the value as it is
      assert.equal(await shown(), 1);
      await see(`cus_000${i + 1}`);
    }
  },

  async "no label makes a page scroll sideways"() {
    for (const width of [375, 1280]) {
      await page.setViewportSize({ width, height: 900 });
      for (const path of [
        "", "?top=50&label=plan%3Dpro", "?q=cus_0003", `?label=note%3D${given.names[2]}`,
        "goodwill?account=cus_0003&amount=5&reason=Sorry&review=yes",
      ]) {
        await page.goto(home + path);
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, `the width of ${path || "the first page"}`);
      }
    }
  },

  async "a phone shows the first customer at once, and the filters on request"() {
    await page.setViewportSize({ width: 375, height: 600 });
    await page.goto(home);
    const first = await page.locator(".accounts tbody tr").first().boundingBox();
    assert.ok(first && first.y + first.height <= 600, `the first customer is at ${first?.y}`);
    await page.getByText("Filters", { exact: true }).click();
    await page.getByLabel("Lacks the label").fill("plan");
    await follow(button("Filter"));
    assert.equal(await shown(), 2);
    await page.setViewportSize({ width: 1280, height: 900 });
  },

  async "decimal points line up"() {
    await page.goto(home);
    for (const [width, column] of [[375, "Balance"], [375, "Available"], [1280, "Balance"], [1280, "Available"]]) {
      await page.setViewportSize({ width, height: 900 });
      const places = await page.locator(`td[data-name=${column}]`).evaluateAll((cells) => cells.map((cell) => {
        const text = [...cell.childNodes].filter((node) => node.textContent?.includes("."))[0];
        const point = document.createRange();
        point.setStart(text, text.textContent?.indexOf(".") ?? 0);
        return point.getBoundingClientRect().left;
      }));
      assert.ok(Math.min(...places) > 0 && Math.max(...places) - Math.min(...places) < 1, `${column} at ${width} pixels: ${places.join()}`);
    }
  },

  async "a session that is limited to ledgers sees those and no others"() {
    const user = await newUser();
    await user.addCookies([{ name: "__Host-ballast-console", value: given.limited, url: new URL(home).origin, secure: true }]);
    const tab = await openTab(user);
    await tab.goto(home);
    await see("it lists one ledger at a time", tab);
    const [file] = await Promise.all([tab.waitForEvent("download"), link("Download CSV", tab).click()]);
    assert.match(await readFile(await file.path(), "utf8"), /^berlin,eur,.*\n# whole: accounts, 1 rows/m);
    await tab.goto(`${home}?q=fernhill`);
    assert.deepEqual(await row("Fernhill", tab).locator("small").allInnerTexts(), ["berlin", "london"]);
    await tab.goto(`${home}?ledger=usd&label=name%3DFernhill+Labs`);
    await see('There is no ledger "usd"', tab);
    await tab.goto(`${home}?top=5&search=fernhill`);
    await see("No selected customer has spent anything", tab);
    await user.close();
  },
};
