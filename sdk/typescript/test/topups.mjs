import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import { topUpHandler, verifyWebhook } from "ballastdb";
import { startCluster } from "ballastdb/testing";
import { Webhook } from "standardwebhooks";
import { fakeStripe, stripeProcessor } from "./fake-stripe.mjs";
import { available, ballast, cluster, funded, newSecret, serve, signed, until } from "./support.mjs";

const read = (path) => readFileSync(new URL(path, import.meta.url), "utf8");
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
  assert.equal((await ask(processor, "refund")).http, 400);
  const event = JSON.stringify({ type: "top_up_succeeded", data: {} }); // a sink would count 200 as delivered
  assert.equal((await topUpHandler(processor, secret)(event, signed(event, secret))).status, 400);
  assert.match(JSON.stringify(await ask(processor, "lookup")), /"status":"unknown",.*it is down/);
  assert.deepEqual(await ask(processor, "charge"), { http: 200, id: "top-up", status: "succeeded", reference: "pi_1" });
  assert.throws(() => topUpHandler(processor, undefined), TypeError);
});

test("the recipe for Stripe says declined only if nothing can be charged", async (t) => {
  const { stripe, intents } = await fakeStripe(t);
  const processor = stripeProcessor(stripe);
  const outcomes = {
    // The answers to a charge, to the same charge again, and to a lookup.
    pm_good: ["succeeded", "succeeded", "succeeded"],
    pm_slow: ["unknown", "unknown", "unknown"],
    pm_declined: ["declined", "unknown", "declined"],
    pm_3ds: ["declined", "unknown", "declined"],
    pm_uncancelable: ["unknown", "unknown", "unknown"],
    pm_missing: ["declined", "declined", "not_found"],
    pm_locked: ["unknown", "unknown", "not_found"],
    pm_otherkey: ["unknown", "unknown", "not_found"],
    pm_inuse: ["unknown", "unknown", "not_found"],
    pm_unauthorized: ["unknown", "unknown", "not_found"],
    pm_500: ["unknown", "stored_error", "succeeded"],
  };
  const outcome = async (type, id, payment = `cus_1/${id}`) => (await ask(processor, type, { id, payment })).status;
  for (const [id, wanted] of Object.entries(outcomes)) {
    assert.deepEqual([await outcome("charge", id), await outcome("charge", id), await outcome("lookup", id)], wanted, id);
  }
  assert.equal(intents.length, 6);
  assert.equal(await outcome("lookup", "pm_good"), "succeeded"); // it is on the third page by now
  // After a restore, a policy with a target can make a top-up with an old id and another amount.
  assert.equal((await ask(processor, "lookup", { id: "pm_good", payment: "cus_1/pm_good", amount_units: "8000" })).status, "unknown");
  assert.equal((await ask(processor, "lookup", { id: "pm_good", payment: "cus_1/pm_good", currency: "EUR" })).status, "unknown");
  assert.equal(await outcome("lookup", "gone", "cus_deleted/pm_good"), "unknown");
  assert.equal(await outcome("charge", "no card", "cus_1"), "declined");
});

test("the recipe for Stripe says why a card was declined, and whether that is final", async (t) => {
  const processor = stripeProcessor((await fakeStripe(t)).stripe);
  const answers = {
    pm_stolen: ["stolen_card", true],
    pm_refused: ["do_not_honor", true],
    pm_blocked: ["highest_risk_level", true],
    pm_empty: ["insufficient_funds", false],
  };
  for (const [id, wanted] of Object.entries(answers)) {
    for (const type of ["charge", "lookup"]) {
      const { status, reason, final } = await ask(processor, type, { id, payment: `cus_1/${id}` });
      assert.deepEqual([status, reason, final], ["declined", ...wanted], `${type} of ${id}`);
    }
  }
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

test("the recipe for Stripe says what to do about an amount below the smallest charge", async (t) => {
  const { stripe } = await fakeStripe(t);
  const { status, detail } = await ask(stripeProcessor(stripe), "charge", { amount_units: "49", payment: "cus_1/pm_good" });
  assert.deepEqual([status, detail.includes("round_to")], ["declined", true]);
  const priced = await ask(stripeProcessor(stripe), "charge", { id: "priced", amount_units: "49", credit: "5", payment: "cus_1/pm_good" });
  assert.match(priced.detail, /Raise the policy's price/);
});

test("the real worker charges once through the recipe, and the real sink reports it", async (t) => {
  const { stripe, intents } = await fakeStripe(t);
  const handle = topUpHandler(stripeProcessor(stripe), secret);
  const [paths, webhooks] = [[], []];
  const url = await serve(t, async (request, response) => {
    const raw = await buffer(request);
    if (request.url === "/events") return response.end(void webhooks.push([raw, request.headers]));
    const { status, body } = await handle(raw, request.headers);
    if (paths.push(request.url) === 1) return response.destroy(); // the card is charged, and the answer is lost
    response.writeHead(status, { "Content-Type": "application/json" }).end(body);
  });
  const account = await funded();
  const policy = { threshold: "200.00", amount: "150.00", price: "900", currency: "JPY", payment_reference: "cus_1/pm_good" };
  const { sequence } = await ballast.setTopUpPolicy(account, policy);

  const env = { ...process.env, BALLAST_ENDPOINTS: cluster.endpoints, BALLAST_PROCESSOR_SECRET: secret, BALLAST_WEBHOOK_SECRET: secret };
  for (const command of [`topup worker --processor ${url}`, `sink webhook --name test --after ${sequence} --url ${url}/events`]) {
    const program = spawn("ballast", command.split(" "), { env, stdio: "ignore" });
    const ended = once(program, "close");
    t.after(() => (program.kill("SIGKILL"), ended));
  }
  await until(() => webhooks.length > 0);
  const { id, ...event } = verifyWebhook(...webhooks[0], secret);
  assert.deepEqual(event, new Webhook(secret).verify(...webhooks[0]));
  assert.deepEqual([id.slice(0, 4), event.type, event.data.amount], ["evt_", "top_up_succeeded", "150.00"]);
  assert.deepEqual([paths, intents.map(({ amount }) => amount), await available(account)], [["/charge", "/lookup"], [900], "250.00"]);
});

test("the manual shows the recipe that is tested here", () => {
  const page = read("../../../docs/recipes/stripe-topups.md");
  assert.ok(page.includes(read("../examples/server.ts")));
});

test("a lease that passes over a top-up with a price says so, once", async (t) => {
  const { ballast, stop } = await startCluster();
  t.after(stop);
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  await ballast.createLedger("shop", "credits", 0);
  await ballast.createAccount("bob", { ledger: "shop" });
  await ballast.setTopUpPolicy("bob", { threshold: "200", amount: "1000", price: "10.00", currency: "USD" });

  assert.deepEqual(await ballast.leaseTopUps({ priced: false }), []);
  assert.equal(mock.callCount(), 0);
  assert.deepEqual(await ballast.leaseTopUps(), []);
  assert.deepEqual(await ballast.leaseTopUps(), []);
  assert.equal(mock.callCount(), 1);
  assert.match(mock.calls[0].arguments[0], /has a price.*priced: true/);
  assert.equal((await ballast.leaseTopUps({ priced: true }))[0].price, "10.00");
});

test("many top-ups in a row need a limit, and what was read keeps its price", async () => {
  const account = await funded();
  const small = { threshold: "100.00", amount: "10.00", price: "9.00" };
  await assert.rejects(ballast.setTopUpPolicy(account, small), { code: "top_up_too_small", available: "33.34" });
  await ballast.setTopUpPolicy(account, { ...small, count_cap: { limit: 20, window: "24h" } });
  const { policy } = await ballast.getTopUpPolicy(account);
  const { amount_units, price_units, ...terms } = policy;
  assert.deepEqual([amount_units, price_units], ["1000", "900"]);
  await assert.rejects(ballast.setTopUpPolicy(account, { ...terms, amount: "5000.00" }), /its price has not/);
  await ballast.setTopUpPolicy(account, { ...terms, amount: "5000.00", price: "4500.00" });
});
