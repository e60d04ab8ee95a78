// The cluster loses its majority, once for all of these cases. The first begins the outage, and starts all that must wait in it.
import assert from "node:assert/strict";
import { button, follow, given, home, link, newLink, openTab, order, see, signIn } from "./session.mjs";

const longPages = [
  "books", "books?view=revenue", "?top=50", "books.xlsx", "journal.csv", "journal-rounded.csv", "accounts.csv", "", "?q=runner&text=run-of-runner",
];
// These pages need no leader, so a member serves them in its first second without one.
const readsItsMember = ["", "?q=runner&text=run-of-runner"];
// A page has 10 seconds. The rest is for a busy machine.
const withinSeconds = 40_000;

/** @type {Record<string, any>} */
const outage = {};

/** @type {Record<string, () => Promise<void>>} */
export const outageCases = {
  async "the cluster's page goes on after a click on its copy button"() {
    await order({ do: "let another member lead", member: given.asked });
    [outage.writer, outage.leaving, outage.returning] = [await signIn("anna"), await signIn("bea"), await signIn("cid")];
    const second = await newLink("cid");
    const [form, watching] = [outage.writer.tab, outage.watching = await openTab(outage.writer.tab.context())];
    await watching.context().grantPermissions(["clipboard-write"]);
    await watching.goto(`${home}cluster`);
    await see("Nothing is wrong", watching);
    await button("ballast cluster doctor", watching).click();
    await form.goto(`${home}?q=run-of-runner`);
    await follow(link("Refund all", form));
    await form.getByLabel("Reason").fill("The run failed");
    outage.form = form.url();

    await order({ do: "slow the leader down" });
    outage.pressed = follow(button("Refund 30.00 USD", form));
    outage.killed = await order({ do: "kill the majority in a refund", member: given.asked, account: "runner" });
    outage.pages = Promise.allSettled(longPages.map((path) => form.request.get(home + path, { timeout: withinSeconds })));
    outage.left = follow(button("Sign out", outage.leaving.tab));
    outage.returned = outage.returning.tab.goto(second.link);

    await see("the cluster may have lost its majority", watching);
    assert.equal(await watching.getByText("Nothing is wrong").count(), 0);
  },

  async "without a majority, every member is shown by its name, and only one as running"() {
    const rows = outage.watching.locator(".members tbody tr");
    await see("is not in touch with a leader", outage.watching);
    assert.equal(await rows.filter({ hasText: "runs" }).count(), 1);
    assert.equal(await rows.filter({ hasText: "no answer" }).count(), 2);
    for (const name of [given.asked, ...outage.killed]) assert.equal(await rows.filter({ hasText: name }).count(), 1, name);
  },

  async "without a majority, every page and file answers within seconds"() {
    for (const [i, { value: answer, reason }] of (await outage.pages).entries()) {
      if (answer?.ok() && readsItsMember.includes(longPages[i])) continue;
      assert.equal(answer?.status(), 503, `/${longPages[i]}: ${reason}`);
      assert.match(await answer.text(), /Sign out[^]*No answer/);
    }
  },

  async "without a majority, a sign-out and a second sign-in name the command that ends the session"() {
    await Promise.all([outage.left, outage.returned]);
    for (const { tab, name } of [outage.leaving, outage.returning]) {
      await see("session has not ended", tab);
      await button(`ballast token revoke ${name}`, tab).waitFor();
    }
  },

  async "Refund all outlasts a killed leader, with Try again"() {
    const { tab } = outage.writer;
    await outage.pressed;
    await see("It is not known yet whether this took effect", tab);
    for (const member of outage.killed) await order({ do: "start", member });
    const begun = await order({ do: "count the refunds", account: "runner" });
    assert.ok(begun > 0 && begun < 3000, `${begun} of 3000 steps were refunded before the leader was killed`);
    await order({ do: "charge the run again", account: "runner" });

    const restored = await openTab(tab.context()); // as after a crash of the browser
    await restored.goto(tab.url());
    await see("This refund has begun", restored);
    assert.equal(await restored.locator("[name=id]").inputValue(), new URL(outage.form).searchParams.get("id"));

    while (await button("Try again", tab).count() > 0) await follow(button("Try again", tab));
    await see("Done. A refund of 30.00 USD was made to runner", tab);
    await follow(restored.locator("main button"));
    await see("This was done already, and was not done again. A refund of 30.00 USD was made to runner", restored);
    assert.equal(await order({ do: "count the refunds", account: "runner" }), 3000);
    assert.equal(await tab.locator(".overview .main dd").innerText(), "99.00 USD");
    await Promise.all([outage.writer, outage.leaving, outage.returning].map((user) => user.tab.context().close()));
  },
};
