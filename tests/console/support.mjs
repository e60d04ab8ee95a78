// What support and finance do on a cluster whose test clock is in the past. support_test.go opens the accounts.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { inflateRawSync } from "node:zlib";
import { button, context, follow, home, link, newLink, openTab, order, page, row, see, signIn } from "./session.mjs";

/** @type {(text: string) => Promise<unknown>} */
async function search(text) {
  await page.locator("#q").fill(text);
  return Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
}

/** @type {(selector: string) => Promise<string[]>} */
const texts = (selector) => page.locator(selector).allInnerTexts();

/** @type {(text: string | RegExp) => Promise<void>} */
const lacks = async (text) => assert.equal(await page.getByText(text).count(), 0, `the page has ${text}`);

/** @type {(path: string, name: string) => Promise<{ name: string, bytes: Buffer }>} */
async function download(path, name) {
  await page.goto(home + path);
  const [file] = await Promise.all([page.waitForEvent("download"), link(name).click()]);
  return { name: file.suggestedFilename(), bytes: await readFile(await file.path()) };
}

// unzipped returns the text of all files in a workbook.
/** @type {(zip: Buffer) => string} */
function unzipped(zip) {
  let text = "";
  for (let at = 0; (at = zip.indexOf("PK\x03\x04", at, "latin1")) >= 0; at += 4) {
    text += inflateRawSync(zip.subarray(at + 30 + zip.readUInt16LE(at + 26) + zip.readUInt16LE(at + 28)));
  }
  return text;
}

/** @type {Record<string, () => Promise<void>>} */
export const supportCases = {
  async "Refund all has a receipt with the amount, and Back or a second tab refunds no newer charge"() {
    await order({ do: "open the cases of support" });
    await search("run-of-back");
    await follow(link("Refund all"));
    const second = await openTab(context);
    await second.goto(page.url());
    await page.getByLabel("Reason").fill("It failed");
    await follow(button("Refund 3.00 USD"));
    await see("Done. A refund of 3.00 USD was made to back");
    await order({ do: "charge the run again", account: "back" });
    const doneBefore = "This was done already, and was not done again. A refund of 3.00 USD was made to back";
    await page.goBack();
    await see(doneBefore);
    await second.getByLabel("Reason").fill("Another reason");
    await follow(button("Refund 3.00 USD", second));
    await see(doneBefore, second);
    await second.close();
    assert.deepEqual(await order({ do: "list the actions", account: "back" }), ["REVERSAL 100 anna: It failed", "REVERSAL 200 anna: It failed"]);
  },

  async "the search offers Refund all for a hold in parts, and for a hold beside a debit"() {
    for (const [account, sum] of [["parts", "2.30"], ["mixed", "2.70"]]) {
      await search(`run-of-${account}`);
      await follow(link("Refund all"));
      await see(`${sum} USD of 2 charges`);
    }
  },

  async "the search lists charges instead of their holds"() {
    await search("run-of-parts");
    assert.deepEqual(await texts(".asked .number:not(.soft)"), ["-1.20", "-1.10"]);
    await search("run-of-late");
    assert.deepEqual(await texts(".matches tbody .number"), ["-1.50", "-1.60"]);
    assert.match(await row("Not in the total").innerText(), /-1\.60/);
  },

  async "Refund all warns of a step that it leaves out"() {
    await follow(link("Refund all"));
    await see(/The refund leaves out 1\.60 USD from late \(entry #\d+\), because that step was charged after its hold had ended/);
    const form = page.url();
    await follow(page.getByRole("link", { name: "Refund entry" }));
    await page.getByLabel("Reason").fill("It failed");
    await follow(button("Review"));
    await follow(button("Refund 1.60 USD"));
    await page.goto(form);
    await button("Refund 1.50 USD").waitFor();
    await lacks("leaves out");
  },

  async "Refund all warns of credit that the customer keeps"() {
    await search("run-of-bonus");
    await follow(link("Refund all"));
    await see(/The same group gave 0\.50 USD to bonus \(entry #\d+\)\. The refund does not take that back/);
  },

  async "a closed account is offered no refund"() {
    await search("run-of-gone");
    await link("Refund all").waitFor();
    await order({ do: "close", account: "gone" });
    await page.reload();
    await see("Total of run-of-gone");
    assert.equal(await page.getByRole("link", { name: /^Refund( all)?$/ }).count(), 0);
  },

  async "a label is found despite stray blanks"() {
    await page.goto(home);
    await page.getByLabel("Has the label").fill("plan=pro ");
    await follow(button("Filter"));
    await see("100 accounts");
    await search("plan = pro ");
    await see("100 accounts");
  },

  async "an entry is found by its number, however that is written"() {
    await search("# 30");
    await see("Found # 30");
    await search("30");
    await follow(page.locator(".lead a"));
    await page.locator("#entry-30").waitFor();
  },

  async "an account's id hides no namesakes"() {
    await search("anna");
    await see("Others match too, such as Anna Schmidt");
    await follow(link("List all matches"));
    await link("Anna Schmidt").waitFor();
    await search("bonus");
    await lacks("List all matches");
  },

  async "the tab Accounts keeps the selection after the ranking"() {
    for (const path of ["", "?status=", "?label=plan%3Dpro&status=frozen"]) {
      await page.goto(home + path);
      const before = await texts(".heading h2");
      await follow(link("Largest spenders"));
      await follow(link("Accounts"));
      assert.deepEqual(await texts(".heading h2"), before, path);
    }
  },

  async "the ranking offers a day, and explains its limit"() {
    await page.goto(`${home}?top=1001`);
    await see("A ranking has at most 1000 accounts");
    await page.getByLabel("Or a day").fill("2025-03-14");
    await follow(button("Filter"));
    await see("Largest spenders of 14 March 2025");
    await Promise.all([page.waitForEvent("load"), page.getByLabel("Period").selectOption("2025-03")]);
    await see("Largest spenders of March 2025");
  },

  async "a suspension has its own end, which ends no freeze"() {
    /** @type {(action: string) => Promise<void>} */
    const act = async (action) => {
      await follow(link(action));
      await page.getByLabel("Reason").fill("Ticket 7");
      await follow(page.locator("main button"));
    };
    await search("mixed");
    await act("Suspend");
    await lacks("Unfreeze");
    await act("End suspension");
    await see("The suspension of mixed has ended");
    await act("Suspend");
    await act("Freeze");
    await page.goto(`${home}end-suspension?account=mixed`);
    await see("This account is frozen, which has replaced its suspension");
  },

  async "a line of the bill leads only to what it adds up"() {
    await page.goto(`${home}?q=bonus&at=2025-03`);
    await follow(link("No code"));
    assert.deepEqual(await texts(".activity tbody .number:not(.soft)"), ["-1.80", "-1.70"]);
  },

  async "the headline of the books adds up with opening balances, and no tile wraps alone"() {
    await page.goto(`${home}books?ledger=moved`);
    const tiles = await page.locator(".figures > div").evaluateAll((all) => all.map((tile) => ({
      name: tile.querySelector("dt").textContent, sign: tile.querySelector("dt").dataset.sign, top: tile.offsetTop,
      cents: Math.round(parseFloat(tile.querySelector("dd").textContent) * 100),
    })));
    assert.equal(tiles.find((tile) => tile.name === "Brought over")?.cents, 123_456_700);
    const moved = tiles.filter((tile) => tile.sign !== undefined).map((tile) => tile.sign === "−" ? -tile.cents : tile.cents);
    assert.equal(moved.reduce((sum, cents) => sum + cents), tiles[0].cents);
    for (const { name, top } of tiles) assert.ok(tiles.filter((tile) => tile.top === top).length > 1, `${name} is alone in its row`);
  },

  async "every page and file of a ledger on standby says so"() {
    await order({ do: "put the ledger on standby" });
    const [books, says] = ["books?ledger=moved&at=2025-03", "Ledger moved is on standby here"];
    for (const path of [
      "", "?ledger=moved", "?top=50&ledger=moved&at=2025-03", "?q=mover", "?q=move", "goodwill?account=mover", `${books}&view=revenue`, books,
    ]) {
      await page.goto(home + path);
      assert.equal(await page.getByText(says).count(), 1, `/${path}`);
    }
    await lacks(/^Final$/);
    const files = [
      await download(books, "Download workbook"), await download(`${books}&view=revenue`, "Download journal"),
      await download("?ledger=moved", "Download CSV"),
    ];
    for (const { name } of files) assert.match(name, /^standby-/);
    assert.ok(unzipped(files[0].bytes).includes(says));
    assert.match(String(files[1].bytes), /credit sold \(ledger on standby/);
    assert.match(String(files[2].bytes), /^# whole: .*; on standby: moved$/m);
    for (const path of ["?ledger=usd", "?q=anna", "books?ledger=usd&at=2025-03"]) {
      await page.goto(home + path);
      await lacks("standby");
    }
    await see(/^Final$/);
  },

  async "a second sign-in ends the first session, also from a mail"() {
    const { tab, name: first } = await signIn("dora");
    const second = await newLink("eve");
    const mail = await tab.context().newPage();
    await mail.route("https://mail.test/", (route) => route.fulfill({ contentType: "text/html", body: `<a href="${second.link}">Open</a>` }));
    await mail.goto("https://mail.test/");
    await link("Open", mail).click();
    await see("Find a customer", mail);
    const tokens = await order({ do: "list the tokens" });
    assert.deepEqual([first, second.name].filter((name) => tokens.includes(name)), [second.name]);
    await tab.context().close();
  },

  async "with a test clock in the past, a reader's session raises no alarm, and ends at the sign-out"() {
    const { tab, name } = await signIn();
    await tab.goto(`${home}cluster`);
    assert.doesNotMatch(await tab.locator("main").innerText(), /the token /);
    await follow(button("Sign out", tab));
    assert.ok(!(await order({ do: "list the tokens" })).includes(name));
    await tab.context().close();
  },

  async "the cluster's page is marked as old while it is not renewed"() {
    const tab = await openTab(context);
    await tab.clock.install();
    await tab.goto(`${home}cluster`);
    const hide = (/** @type {boolean} */ hidden) => tab.evaluate((value) => {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, hidden);
    await hide(true);
    await tab.clock.fastForward(60_000);
    await see("The present state is not known", tab);
    assert.equal(await tab.locator("h1:visible").count(), 1, "the old headline is shown");
    await hide(false);
    await tab.clock.fastForward(3000);
    await tab.getByText("The present state is not known").waitFor({ state: "hidden" });
    await tab.close();
  },
};
