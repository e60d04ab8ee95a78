import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { topUpHandler } from "ballastdb";
import typescript from "typescript";
import { fakeStripe } from "./fake-stripe.mjs";
import { newSecret, signed } from "./support.mjs";

const read = (path) => readFileSync(new URL(path, import.meta.url), "utf8");
const recipe = typescript.transpile(read("../examples/stripe.ts"), { target: "es2022", module: "es2022" });
const loadable = recipe.replace('"stripe"', JSON.stringify(import.meta.resolve("stripe")));
const { stripeProcessor } = await import(`data:text/javascript,${encodeURIComponent(loadable)}`);

const secret = newSecret();
const charge = { id: "top-up", account: "alice", ledger: "usd", currency: "USD", amount: "50.00", amount_units: "5000", scale: 2 };

/** Sends what the worker would send, and returns the HTTP status with the answer. */
async function ask(processor, type, data, { deadline = new Date(Date.now() + 60_000), signedWith = secret } = {}) {
  const request = JSON.stringify({ type: `top_up.${type}`, deadline, repeated: false, data: { ...charge, ...data } });
  const { status, body } = await topUpHandler(processor, secret)(request, signed(request, signedWith));
  return { http: status, ...JSON.parse(body) };
}

test("the handler charges only for a signed request in time", async () => {
  let charges = 0;
  const processor = { charge: () => ({ status: "succeeded", reference: `pi_${++charges}` }), lookup: () => assert.fail("it is down") };
  assert.equal((await ask(processor, "charge", {}, { signedWith: newSecret() })).http, 401);
  assert.equal((await ask(processor, "charge", {}, { deadline: new Date(Date.now() - 1) })).status, "unknown");
  assert.equal((await ask(processor, "refund")).http, 500);
  assert.match(JSON.stringify(await ask(processor, "lookup")), /"http":500,.*it is down/);
  assert.deepEqual(await ask(processor, "charge"), { http: 200, id: "top-up", status: "succeeded", reference: "pi_1" });
  assert.throws(() => topUpHandler(processor, undefined), TypeError);
});

test("the recipe for Stripe says declined only if nothing can be charged", async (t) => {
  const { stripe, intents } = await fakeStripe(t);
  const processor = stripeProcessor(stripe);
  const outcomes = {
    // The answers to a charge, to the same charge again, and to a lookup. 500 counts as unknown.
    pm_good: ["succeeded", "succeeded", "succeeded"],
    pm_slow: ["unknown", "unknown", "unknown"],
    pm_declined: ["declined", 500, "declined"],
    pm_3ds: ["declined", 500, "declined"],
    pm_uncancelable: [500, 500, 500],
    pm_missing: ["declined", "declined", "not_found"],
    pm_locked: ["unknown", "unknown", "not_found"],
    pm_otherkey: ["unknown", "unknown", "not_found"],
    pm_inuse: ["unknown", "unknown", "not_found"],
    pm_unauthorized: ["unknown", "unknown", "not_found"],
    pm_500: ["unknown", "stored_error", "succeeded"],
  };
  const outcome = async (type, id, payment = `cus_1/${id}`) => {
    const { http, status = http } = await ask(processor, type, { id, payment });
    return status;
  };
  for (const [id, wanted] of Object.entries(outcomes)) {
    assert.deepEqual([await outcome("charge", id), await outcome("charge", id), await outcome("lookup", id)], wanted, id);
  }
  assert.equal(intents.length, 6);
  assert.equal(await outcome("lookup", "pm_good"), "succeeded"); // it is on the third page by now
  assert.equal(await outcome("lookup", "gone", "cus_deleted/pm_good"), 500);
  assert.equal(await outcome("charge", "no card", "cus_1"), "declined");
});

test("the recipe for Stripe never rounds", async (t) => {
  const { stripe, intents } = await fakeStripe(t);
  const charged = async (currency, amount_units, scale) => {
    const data = { id: `${currency}-${amount_units}`, currency, amount_units, scale, payment: "cus_1/pm_good" };
    const { status } = await ask(stripeProcessor(stripe), "charge", data);
    return status === "succeeded" ? intents[0].amount : status;
  };
  assert.equal(await charged("USD", "19990000", 6), 1999);
  assert.equal(await charged("USD", "19", 0), 1900);
  assert.equal(await charged("JPY", "50000", 2), 500);
  assert.equal(await charged("USD", "19990001", 6), "declined");
  assert.equal(await charged("TOKENS", "5", 0), "declined");
  assert.equal(intents.length, 3);
});

test("the manual shows the recipe that is tested here", () => {
  const page = read("../../../docs/recipes/stripe-typescript.md");
  for (const file of ["stripe.ts", "server.ts"]) assert.ok(page.includes(read(`../examples/${file}`)), file);
});
