// Staff sign in with the company's login, which is provider.mjs.
import assert from "node:assert/strict";
import { button, follow, given, home, link, newUser, order, see } from "./session.mjs";

const companyLogin = "Sign in with your company’s login";

// begin opens a page of the console in a new browser, and goes on to the provider.
async function begin(path = "") {
  const tab = await (await newUser()).newPage();
  await tab.goto(home + path);
  await follow(link(companyLogin, tab));
  assert.ok(tab.url().startsWith(given.issuer), tab.url());
  return tab;
}

async function finish(tab, name) {
  await tab.getByLabel("Name").fill(name);
  await button("Continue", tab).click();
  return tab;
}

export const loginCases = {
  async "a writer comes to the page that was wanted, and acts under her name"() {
    const tab = await finish(await begin("?q=acme"), "anna");
    await follow(link("Freeze", tab));
    await see("Entries cannot be erased", tab);
    await tab.getByLabel("Reason").fill("Stolen key");
    await follow(button("Freeze acme", tab));
    await see("anna@example.com: Stolen key", tab);
    assert.deepEqual(await order({ do: "list the actions", account: "acme" }), ["FROZEN_SET 0 anna@example.com: Stolen key"]);
  },

  async "a reader only looks"() {
    const tab = await finish(await begin("?q=acme"), "bob");
    await see("Read-only", tab);
    await tab.goto(`${home}unfreeze?account=acme`);
    await see("This session is read-only", tab);
  },

  async "a person in no group, or who cancels, is not signed in"() {
    const outsider = await finish(await begin(), "eve");
    await see("eve@example.com is not in a group that may use the console", outsider);
    const undecided = await begin();
    await button("Cancel", undecided).click();
    await see("access_denied", undecided);
    for (const tab of [outsider, undecided]) {
      await tab.goto(home);
      await see("This browser is not signed in", tab);
    }
  },

  async "the way back works once, and only in the browser that began"() {
    const tab = await begin();
    const [back] = await Promise.all([tab.waitForRequest(/\/console\/callback/), finish(tab, "bob")]);
    await see("Find a customer", tab);
    for (const again of [tab, await begin()]) {
      await again.goto(back.url());
      await see("This sign-in has ended", again);
    }
  },

  async "signing out revokes the session"() {
    const tab = await finish(await begin(), "bob");
    await see("Find a customer", tab);
    const copied = await tab.context().cookies();
    await follow(button("Sign out", tab));
    await see("You are signed out", tab);
    await tab.context().addCookies(copied);
    while (await tab.getByText("Your session has ended").count() === 0) await tab.goto(home); // this member may lag
  },

  async "the daily limit counts over all of a person's sign-ins"() {
    for (const [amount, says] of [["6.00", "6.00 USD of goodwill credit was given"], ["4.01", "You can give 4.00 USD more today"]]) {
      const tab = await finish(await begin("?q=limited"), "anna");
      await follow(link("Give goodwill credit", tab));
      await tab.getByLabel("Amount").fill(amount);
      await tab.getByLabel("Reason").fill("Sorry");
      await follow(button("Review", tab));
      if (await tab.getByText(says).count() === 0) await follow(tab.locator("main button"));
      await see(says, tab);
    }
    assert.deepEqual(await order({ do: "list the actions", account: "limited" }), ["GRANT_CREATED 600 anna@example.com: Sorry"]);
  },

  async "a sign-in ends after 8 hours"() {
    const tab = await finish(await begin(), "bob");
    await see("Find a customer", tab);
    for (const [hours, says] of [[7, "Find a customer"], [8, "Your session has ended"], [0, "Find a customer"]]) {
      await order({ do: "set the clocks", member: given.asked, hours });
      await tab.goto(home);
      await see(says, tab);
    }
  },

  async "a link signs in too"() {
    const tab = await (await newUser()).newPage();
    await tab.goto(given.links.first);
    await see("Find a customer", tab);
  },

  async "a sign-in outlasts the leader"() {
    const tab = await begin();
    await order({ do: "let another member lead", member: given.asked });
    await order({ do: "pause the leader" });
    await see("Find a customer", await finish(tab, "bob"));
  },
};
