// The product on a real cluster, with Ballast's real workers. The cluster's clock stands still until
// a test advances it. Each test has customers of its own.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Ballast } from "ballastdb";
import { startCluster } from "ballastdb/testing";
import { startProduct } from "../demo/product.ts";
import { packs, plan as offer } from "../src/catalog.ts";
import { saveCard, startAutoRecharge, stopAutoRecharge } from "../src/customers.ts";
import { authenticate } from "../src/keys.ts";
import { mailEvent } from "../src/mails.ts";
import { buyPack } from "../src/packs.ts";
import type { Checkout } from "../src/payments.ts";
import { renewPlans, subscribe } from "../src/plan.ts";
import { runAgent, type Step, StepError } from "../src/runs.ts";
import { bookDispute, resume, suspend, unsuspend } from "../src/support.ts";
import { newCustomer, until } from "./helpers.ts";

/** A run costs 10 + 5 + 85 = 100 credits. The prompt can make a step fail. */
const worked: string[] = [];
const step = (name: string, code: Step["code"], cost: string): Step => ({
  name,
  code,
  estimate: cost,
  work(text) {
    worked.push(name);
    const tries = worked.filter((earlier) => earlier === name).length;
    const fails = text === `${name} fails` || (text === `${name} fails once` && tries === 1);
    return fails ? Promise.reject(new StepError()) : Promise.resolve({ text, cost });
  },
});
const steps = [step("plan", "fast-model", "10"), step("search", "web-search", "5"), step("write", "smart-model", "85")];

const cluster = await startCluster({ clock: "2027-01-01" });
const { ballast } = cluster;
const log: string[] = [];
const product = await startProduct(ballast, cluster.endpoints, { log: (line) => log.push(line), replace: { steps } });
after(() => product.stop().finally(cluster.stop));

const mailed = (customer: string, text: string) => until(() => log.some((line) => line.startsWith(`mail to ${customer}@`) && line.includes(text)));
const lastPayment = () => [...product.payments.values()].at(-1)!;
const renew = () => renewPlans(product.services, product.services.sendMail);
const loseAnswer: Checkout = (payment) => product.services.checkout(payment).then(() => Promise.reject(new Error("timeout")));
const isDown: Checkout = () => Promise.reject(new Error("timeout"));
const recharge = { pack: "small", threshold: "500", limit: "2" };

test("the trial warns before it ends, and then expires", async () => {
  const ann = await newCustomer(product, "ann");
  const key = await ann.newKey();
  assert.deepEqual(await ann.run(key, "first"), { status: 200, body: { answer: "e-bikes", credits: "100" } });
  await newCustomer(product, "ann"); // a repeated sign-up gives no second trial
  assert.equal(await ann.balance(), "400");

  await ballast.advanceClock({ by: "11d" });
  await mailed("ann", "400 of your credits expire on 2027-01-15");
  await ballast.advanceClock({ by: "3d" });
  await mailed("ann", "400 of your credits have expired");
  assert.equal((await ann.run(key, "second")).status, 402);

  await ballast.refundReference("ann", "first"); // this credit expires at once, but the trial does not end again
  await ballast.createGrant("ann", "7", { free: true, expires_in: "1d", warn: "3d" });
  await mailed("ann", "7 of your credits expire"); // an account's events arrive in order
  assert.equal(log.filter((line) => line.includes("have expired")).length, 1);
});

test("the plan renews every month until it is cancelled", async () => {
  const bob = await newCustomer(product, "bob");
  for (const method of ["PUT", "DELETE", "PUT"]) await bob.call(method, "/billing/plan"); // a return in the same month costs and gives nothing
  assert.deepEqual([bob.paid().length, await bob.balance()], [1, "2500"]);

  await bob.run(await bob.newKey(), "first");
  await bob.call("PUT", "/billing/auto-recharge", recharge);
  await ballast.advanceClock({ to: (await bob.overview()).plan.paidUntil });
  await ballast.advanceClock({ by: "10m" }); // the job is late, but she has credit meanwhile
  await Promise.all([renew(), renew()]);
  await ballast.advanceClock({ by: "50m" });
  assert.deepEqual([bob.paid().length, await bob.balance(), (await ballast.getTopUpPolicy("bob")).made], [2, "2000", 0]);
  assert.match((await bob.overview()).plan.paidUntil!, /T00:00:00/);

  await bob.call("DELETE", "/billing/auto-recharge");
  await bob.call("DELETE", "/billing/plan");
  await ballast.advanceClock({ by: "32d" });
  await renew();
  assert.deepEqual([bob.paid().length, await bob.balance()], [2, "0"]);
  await bob.call("PUT", "/billing/plan");
  assert.deepEqual([bob.paid().length, await bob.balance()], [3, "2000"]);
  assert.ok(!log.some((line) => line.includes("bob@") && line.includes("2000 of your credits have expired")));
});

test("a new price reaches only those who subscribe afterwards", async (t) => {
  const [ivy, jon] = [await newCustomer(product, "ivy"), await newCustomer(product, "jon")];
  await ivy.call("PUT", "/billing/plan");
  await assert.rejects(subscribe({ ...product.services, checkout: loseAnswer }, "jon"), /timeout/);
  await jon.call("DELETE", "/billing/plan");
  const old = { ...offer };
  t.after(() => Object.assign(offer, old));
  Object.assign(offer, { price: "20.00", credits: "1500" });
  for (const customer of [ivy, jon]) await customer.call("PUT", "/billing/plan"); // for ivy, this is only a repeat
  await ballast.advanceClock({ by: "32d" });
  await renew();
  const states = [ivy, jon].map(async (customer) => [
    customer.paid().map(({ price }) => price),
    (await customer.history()).filter(({ kind }) => kind === "purchase").map(({ price }) => price).reverse(),
    await customer.balance(),
    (await customer.overview()).plan.price,
  ]);
  assert.deepEqual(await Promise.all(states), [
    [["16.00", "16.00"], ["16.00", "16.00"], "2000", "16.00"],
    [["16.00", "20.00"], ["16.00", "20.00"], "1500", "20.00"],
  ]);
});

test("a disputed month ends, a run does not ask for a purchase, and a return buys a new month", async () => {
  const kit = await newCustomer(product, "kit");
  await kit.call("PUT", "/billing/plan");
  await ballast.debit("kit", "2500");
  await bookDispute(ballast, kit.paid()[0]!.reference);
  await until(async () => !(await kit.overview()).plan.paidUntil);
  const { status, body } = await kit.run(await kit.newKey(), "first");
  assert.equal(status, 402);
  assert.match(body.error!, /A payment was disputed, so please contact support.$/);
  await resume(ballast, "kit");
  await kit.call("PUT", "/billing/plan");
  assert.deepEqual([kit.paid().length, await kit.balance()], [2, "0"]);
});

test("two tabs that subscribe at once pay once", async () => {
  const lea = await newCustomer(product, "lea");
  await Promise.all([subscribe(product.services, "lea"), subscribe(product.services, "lea")]);
  assert.deepEqual([lea.paid().length, await lea.balance()], [1, "2500"]);
});

test("a month whose payment has no answer is paid once, and arrives by itself", async () => {
  const vic = await newCustomer(product, "vic");
  await assert.rejects(subscribe({ ...product.services, checkout: loseAnswer }, "vic"), /timeout/);
  await renew();
  assert.deepEqual([vic.paid().length, await vic.balance()], [1, "2500"]);
});

test("a month whose payment has no answer arrives although the plan is stopped, and no stopped plan is charged", async () => {
  const customers = await Promise.all(["abe", "bea", "ben", "cal"].map((id) => newCustomer(product, id)));
  for (const id of ["abe", "bea", "ben"]) await assert.rejects(subscribe({ ...product.services, checkout: loseAnswer }, id), /timeout/);
  await assert.rejects(subscribe({ ...product.services, checkout: isDown }, "cal"), /timeout/);
  await ballast.setFrozen("bea", true, { suspended: true });
  await customers[2]!.call("DELETE", "/billing/plan");
  for (const id of ["abe", "cal"]) await suspend(ballast, id);
  await renew();
  await renew();
  const states = customers.map(async ({ paid, balance, overview }) => [paid().length, await balance(), (await overview()).plan.active]);
  assert.deepEqual(await Promise.all(states), [[1, "2500", false], [1, "2500", false], [1, "2500", false], [0, "500", false]]);
});

test("a pack whose payment has no answer is paid once, although the processor has forgotten its key", async () => {
  const dot = await newCustomer(product, "dot");
  await assert.rejects(buyPack({ ...product.services, checkout: loseAnswer }, "dot", "small", 1), /timeout/);
  const checkout: Checkout = (payment) => product.services.checkout({ ...payment, key: `${payment.key}/forgotten` });
  await buyPack({ ...product.services, checkout }, "dot", "small", 1);
  assert.deepEqual([dot.paid().length, await dot.balance()], [1, "1500"]);
});

test("the server finishes a pack without an answer, and charges only the card that the customer has agreed to", async () => {
  const customers = await Promise.all(["pia", "pit", "poe"].map((id) => newCustomer(product, id)));
  await assert.rejects(buyPack({ ...product.services, checkout: loseAnswer }, "pia", "small", 1), /timeout/);
  for (const id of ["pit", "poe"]) await assert.rejects(buyPack({ ...product.services, checkout: isDown }, id, "small", 1), /timeout/);
  for (const customer of [customers[0]!, customers[2]!]) await customer.call("PUT", "/demo/card", { card: "visa-0002" });
  await ballast.advanceClock({ by: "10m" });
  await product.collect();
  const states = customers.map(async ({ paid, balance, overview }) => [paid().length, await balance(), (await overview()).purchase.paying]);
  assert.deepEqual(await Promise.all(states), [[1, "1500", false], [1, "1500", false], [0, "500", false]]);
  await mailed("poe", "nothing was charged. Your card has changed.");
  assert.deepEqual((await customers[0]!.call("POST", "/billing/packs", { pack: "large", order: 1 })).body, { repeated: true });
  assert.equal(customers[0]!.paid().length, 1);
});

test("a charge that is still in flight when its order is stopped buys its credit, and no mail denies it", async (t) => {
  t.mock.method(console, "error", () => {});
  const [rex, roy] = [await newCustomer(product, "rex"), await newCustomer(product, "roy")];
  const inFlight: Parameters<Checkout>[0][] = [];
  const checkout: Checkout = (payment) => {
    inFlight.push(payment);
    return isDown(payment);
  };
  await assert.rejects(buyPack({ ...product.services, checkout }, "rex", "small", 1), /timeout/);
  await assert.rejects(subscribe({ ...product.services, checkout }, "roy"), /timeout/);
  await rex.call("PUT", "/demo/card", { card: "visa-0002" });
  await roy.call("DELETE", "/billing/plan");
  await ballast.advanceClock({ by: "9m" });
  await product.collect();

  for (const payment of inFlight) await product.services.checkout(payment);
  await product.collect();
  const denials = log.filter((line) => line.includes("rex@") && line.includes("nothing was charged"));
  assert.deepEqual([await rex.balance(), await roy.balance(), denials], ["1500", "2500", []]);
  assert.equal((await ballast.getAccount("roy")).labels?.plan, undefined);
});

test("a payment that arrives after its plan has ended pays for no later month", async (t) => {
  t.mock.method(console, "error", () => {});
  const rut = await newCustomer(product, "rut");
  const keys: string[] = [];
  const checkout: Checkout = (payment) => {
    keys.push(payment.key);
    return isDown(payment);
  };
  await assert.rejects(subscribe({ ...product.services, checkout }, "rut"), /timeout/);
  await rut.call("DELETE", "/billing/plan");
  await ballast.advanceClock({ by: "10m" });
  await product.collect();

  await assert.rejects(subscribe({ ...product.services, checkout }, "rut"), /timeout/);
  await rut.call("DELETE", "/billing/plan");
  assert.equal(new Set(keys).size, 2); // with the first key, it would find the late payment, which staff have refunded
});

test("only the card that the customer has agreed to pays a first month, and her present card pays a renewal", async () => {
  const [sal, sue] = [await newCustomer(product, "sal", "visa-0002"), await newCustomer(product, "sue", "visa-0002")];
  await assert.rejects(subscribe({ ...product.services, checkout: isDown }, "sal"), /timeout/);
  await subscribe({ ...product.services, checkout: (payment) => product.services.checkout({ ...payment, card: "visa-4242" }) }, "sue");
  for (const customer of [sal, sue]) await customer.call("PUT", "/demo/card", { card: "visa-4242" });
  await ballast.advanceClock({ by: "32d" });
  await renew();
  assert.deepEqual([sal.paid().length, (await sal.overview()).plan.active, sue.paid().length], [0, false, 2]);
  await mailed("sal", "plan has stopped. Your card has changed.");

  await sal.call("PUT", "/billing/plan", { card: "visa-4242" });
  assert.deepEqual([sal.paid().length, await sal.balance()], [1, "2000"]);
});

test("a return within a month that is paid renews with the present card", async () => {
  const sid = await newCustomer(product, "sid", "visa-0002");
  await assert.rejects(subscribe({ ...product.services, checkout: isDown }, "sid"), /timeout/);
  await sid.call("DELETE", "/billing/plan");
  await ballast.setLabels("sid", { labels: { paid_until: new Date(Date.parse((await ballast.getClock()).time) + 1000).toISOString() } });
  await sid.call("PUT", "/billing/plan");
  await sid.call("PUT", "/demo/card", { card: "visa-4242" });
  await ballast.advanceClock({ by: "1s" });
  await renew();
  assert.equal(sid.paid().length, 1);
});

test("nobody pays for fewer credits than the page has shown", async (t) => {
  const tam = await newCustomer(product, "tam");
  const [pack, month] = [{ ...packs.small }, { ...offer }];
  t.after(() => [Object.assign(packs.small, pack), Object.assign(offer, month)]);
  packs.small.credits = offer.credits = "800";
  const answers = [
    await tam.call("POST", "/billing/packs", { pack: "small", order: 1, ...pack }),
    await tam.call("PUT", "/billing/plan", month),
    await tam.call("PUT", "/billing/auto-recharge", { ...recharge, ...pack }),
  ];
  assert.deepEqual([answers.map(({ status }) => status), tam.paid()], [[409, 409, 409], []]);
});

test("a second tab that has chosen another pack does not pay for the one that is under way", async () => {
  const ted = await newCustomer(product, "ted");
  await assert.rejects(buyPack({ ...product.services, checkout: isDown }, "ted", "large", 1), /timeout/);
  const { status, body } = await ted.call("POST", "/billing/packs", { pack: "small", order: 1 });
  assert.deepEqual([status, ted.paid()], [409, []]);
  assert.match(body.error!, /Your order of 10000 credits is under way/);
  await product.collect();
  assert.deepEqual(ted.paid().map(({ price }) => price), ["80.00"]);
});

test("auto-recharge has the card that the page names, after a request that fails halfway or meets another", async (t) => {
  t.after(() => Promise.all(["una", "ula"].map((id) => stopAutoRecharge(ballast, id)))); // later tests count the payments
  const cardsOf = async (id: string) => [(await ballast.getAccount(id)).labels?.card, (await ballast.getTopUpPolicy(id)).policy?.payment_reference];
  await (await newCustomer(product, "una")).call("PUT", "/billing/auto-recharge", { ...recharge, threshold: "100" });
  const read = t.mock.method(ballast, "getTopUpPolicy", () => Promise.reject(new Error("timeout")));
  await assert.rejects(saveCard(ballast, "una", "visa-0002"), /timeout/);
  read.mock.restore();

  await newCustomer(product, "ula");
  const setPolicy = ballast.setTopUpPolicy.bind(ballast);
  let saving = Promise.resolve();
  const setPolicyLate: typeof setPolicy = async (...request) => {
    saving = saveCard(ballast, "ula", "visa-0002");
    await Promise.race([saving, sleep(500)]); // the card may wait for its turn
    return setPolicy(...request);
  };
  t.mock.method(ballast, "setTopUpPolicy", setPolicyLate, { times: 1 });
  await startAutoRecharge(ballast, "ula", "small", "100", "1");
  await saving;
  assert.deepEqual([await cardsOf("una"), await cardsOf("ula")], [["visa-4242", "visa-4242"], ["visa-0002", "visa-0002"]]);
});

test("no card pays for a month that the account has too many labels to record", async () => {
  const vin = await newCustomer(product, "vin");
  await ballast.setLabels("vin", { labels: Object.fromEntries(Array.from({ length: 9 }, (_, i) => [`crm_${i}`, "yes"])) });
  assert.deepEqual([(await vin.call("PUT", "/billing/plan")).status, vin.paid()], [409, []]);
});

test("a month that is refused after its payment arrives later", async () => {
  const eli = await newCustomer(product, "eli");
  await Promise.all(Array.from({ length: 30 }, () => ballast.createGrant("eli", "1")));
  const checkout: Checkout = (payment) => ballast.createGrant("eli", "1", { id: "gift/eli" }).then(() => product.services.checkout(payment));
  await assert.rejects(subscribe({ ...product.services, checkout }, "eli"));
  await ballast.revokeGrant("gift/eli");
  await ballast.advanceClock({ by: "2h" });
  await renew();
  assert.deepEqual([eli.paid().length, await eli.balance()], [1, "2530"]);
});

test("a suspension or a chargeback in the console stops the plan before its next month", async () => {
  const [fox, gil] = [await newCustomer(product, "fox"), await newCustomer(product, "gil")];
  for (const customer of [fox, gil]) await customer.call("PUT", "/billing/plan");
  await ballast.setFrozen("fox", true, { suspended: true });
  await ballast.chargeback({ payment: gil.paid()[0]!.reference });
  await renew();
  assert.equal((await fox.overview()).plan.active, false);
  await mailed("gil", "plan has stopped. A payment was disputed");
  await Promise.all([unsuspend(ballast, "fox"), resume(ballast, "gil")]);
  await ballast.advanceClock({ by: "32d" });
  await renew();
  assert.deepEqual([fox.paid().length, gil.paid().length], [1, 1]);
});

test("a plan that begins on 31 January renews on the last day of each month", async () => {
  const year = new Date((await ballast.getClock()).time).getUTCFullYear() + 1;
  await ballast.advanceClock({ to: `${year}-01-31T12:00:00Z` });
  const hub = await newCustomer(product, "hub");
  await hub.call("PUT", "/billing/plan");
  for (const day of [/-02-2[89]T12/, /-03-31T12/, /-04-30T12/]) {
    const { paidUntil } = (await hub.overview()).plan;
    assert.match(paidUntil!, day);
    await ballast.advanceClock({ to: paidUntil });
    await renew();
  }
});

test("no card pays for a pack that the account cannot take", async () => {
  const max = await newCustomer(product, "max");
  await Promise.all(Array.from({ length: 31 }, () => ballast.createGrant("max", "1"))); // with the trial, the account has 32 grants
  const before = product.payments.size;
  assert.equal((await max.call("POST", "/billing/packs", { pack: "small", order: "1" })).status, 409);
  assert.equal(product.payments.size, before);
});

test("if two tabs buy the last pack that an account can take, only one pays", async () => {
  const pam = await newCustomer(product, "pam");
  await Promise.all(Array.from({ length: 30 }, () => ballast.createGrant("pam", "1")));
  const before = product.payments.size;
  await Promise.allSettled([1, 2].map((order) => buyPack(product.services, "pam", "small", order)));
  assert.deepEqual([product.payments.size - before, await pam.balance()], [1, "1530"]);
});

test("a pack that is refused after its payment arrives when the order is repeated", async () => {
  const quy = await newCustomer(product, "quy");
  await Promise.all(Array.from({ length: 30 }, () => ballast.createGrant("quy", "1")));
  const before = product.payments.size;
  const checkoutBesideGift: Checkout = async (payment) => {
    await ballast.createGrant("quy", "1", { id: "gift/quy" });
    return product.services.checkout(payment);
  };
  await assert.rejects(buyPack({ ...product.services, checkout: checkoutBesideGift }, "quy", "small", 1), /You have paid.*too many unused packs/);

  await ballast.revokeGrant("gift/quy");
  assert.equal((await quy.call("POST", "/billing/packs", { pack: "small", order: "1" })).status, 200);
  assert.equal((await quy.call("POST", "/billing/packs", { pack: "small", order: "1" })).status, 200); // although no further pack would fit
  assert.deepEqual([product.payments.size - before, await quy.balance()], [1, "1530"]);
});

test("a pack is paid once, and lasts a year", async () => {
  const cat = await newCustomer(product, "cat");
  const before = product.payments.size;
  for (const order of ["1", "1"]) assert.equal((await cat.call("POST", "/billing/packs", { pack: "medium", order })).status, 200);
  assert.deepEqual([product.payments.size - before, lastPayment().price, await cat.balance()], [1, "22.00", "3000"]);

  await ballast.advanceClock({ by: "364d" });
  assert.equal(await cat.balance(), "2500");
  await ballast.advanceClock({ by: "1d" });
  assert.equal(await cat.balance(), "0");
});

test("a declined card buys nothing, until the customer changes it", async () => {
  const dan = await newCustomer(product, "dan", "visa-0002");
  assert.equal((await dan.call("POST", "/billing/packs", { pack: "small", order: "1" })).status, 402);
  assert.equal((await dan.call("PUT", "/billing/plan")).status, 402);
  await dan.call("PUT", "/billing/auto-recharge", recharge);
  await dan.run(await dan.newKey(), "first");
  await mailed("dan", "Your card was declined");
  assert.equal(await dan.balance(), "400");

  await dan.call("PUT", "/demo/card", { card: "visa-4242" });
  await mailed("dan", "added 1000 credits for 10.00 USD");
  assert.equal(await dan.balance(), "1400");
});

test("a key stops at its budget until the next month, and for good when it is revoked", async () => {
  const eve = await newCustomer(product, "eve");
  await eve.call("POST", "/billing/packs", { pack: "small", order: "1" });
  const key = await eve.newKey("100", "CI");
  assert.equal((await eve.run(key, "first")).status, 200);
  await mailed("eve", '"CI" has used 100 of its 100 credits');
  assert.equal((await eve.run(key, "second")).status, 429);

  await ballast.advanceClock({ by: "31d" });
  assert.equal((await eve.run(key, "second")).status, 200);
  await eve.call("DELETE", `/billing/keys/${(await eve.overview()).keys[0]?.id}`);
  assert.equal((await eve.run(key, "third")).status, 401);
  assert.equal((await eve.run("sk_wrong", "third")).status, 401);
  assert.equal((await eve.call("DELETE", "/billing/keys/%zz")).status, 400);
});

test("a step that fails is tried again, and a run that fails is refunded", async () => {
  const fay = await newCustomer(product, "fay");
  const key = await fay.newKey();
  worked.length = 0;
  assert.equal((await fay.run(key, "flaky", "write fails once")).body.credits, "100");
  assert.deepEqual(worked, ["plan", "search", "write", "write"]);

  assert.equal((await fay.run(key, "failed", "write fails")).status, 502);
  worked.length = 0;
  assert.equal((await fay.run(key, "failed", "write fails")).status, 502);
  assert.deepEqual(worked, []);
  assert.equal((await fay.run(key, "never began", "plan fails")).status, 502);
  const rows = (await fay.history()).map(({ kind, run, amount }) => `${kind} ${run} ${amount}`);
  assert.deepEqual(rows, ["refund failed 15", "charge failed -15", "charge flaky -100", "gift  500"]);
});

test("a run resumes after a crash between saving a step and charging it", async () => {
  const gus = await newCustomer(product, "gus");
  const secret = await gus.newKey();
  const run = { key: await authenticate(ballast, secret), name: "long", prompt: "e-bikes" };
  const { store } = product.services;
  worked.length = 0;
  await new Promise<void>((crashed) => {
    const add: typeof store.add = async (key, value) => {
      const added = await store.add(key, value);
      return key.includes("search") ? new Promise(() => crashed()) : added; // it never returns
    };
    void runAgent(ballast, { ...store, add }, steps, run);
  });
  await ballast.advanceClock({ by: "1h" }); // the hold expires
  assert.equal(await gus.balance(), "490");

  assert.equal((await gus.run(secret, "long")).body.credits, "100");
  assert.equal((await gus.run(secret, "long")).body.credits, "100");
  assert.deepEqual(worked, ["plan", "search", "write"]);
  assert.equal(await gus.balance(), "400");
});

test("a step whose charge is given up is not delivered, and is charged once when the run resumes", async () => {
  const zoe = await newCustomer(product, "zoe");
  const secret = await zoe.newKey();
  const giveUp = () => Promise.reject(new Error("The charge has no answer."));
  const inOutage: Pick<Ballast, "hold"> = {
    hold: (key, estimate, work, details) => ballast.hold(key, estimate, (hold) => work({ ...hold, id: hold.id, charge: giveUp }), details),
  };
  const run = { key: await authenticate(ballast, secret), name: "outage", prompt: "e-bikes" };
  await assert.rejects(runAgent(inOutage as Ballast, product.services.store, steps, run), /no answer/);
  assert.equal(await zoe.balance(), "500");
  assert.deepEqual((await zoe.run(secret, "outage")).body, { answer: "e-bikes", credits: "100" });
  assert.equal(await zoe.balance(), "400");
});

test("two requests for one run are charged once", async () => {
  const hal = await newCustomer(product, "hal");
  const key = await hal.newKey();
  await Promise.all([hal.run(key, "twice"), hal.run(key, "twice")]);
  assert.equal((await hal.run(key, "twice")).body.credits, "100");
  assert.equal((await hal.run(key, "twice", "another prompt")).status, 409);
  assert.equal(await hal.balance(), "400");
});

test("if one of two requests for a run fails, the run is either delivered and paid, or free", async () => {
  const ned = await newCustomer(product, "ned");
  const key = await authenticate(ballast, await ned.newKey());
  const start = (name: string, work: Step["work"]) =>
    runAgent(ballast, product.services.store, [steps[0]!, { ...steps[2]!, work }], { key, name, prompt: "e-bikes" });
  const succeed = () => Promise.resolve({ text: "a report", cost: "85" });
  const fail = () => Promise.reject(new StepError());

  const succeedLate = () => start("failed first", fail).catch(succeed) as ReturnType<typeof succeed>;
  await assert.rejects(start("failed first", succeedLate), /costs nothing/);
  assert.equal(await ned.balance(), "500");

  let tries = 0;
  const failLate = () => (++tries < 3 ? fail() : start("delivered first", succeed).then(fail));
  assert.equal(await start("delivered first", failLate), "a report");
  assert.equal(await ned.balance(), "405");
});

test("a failed run stays free if a parallel request charges a step and then stops", async () => {
  const ray = await newCustomer(product, "ray");
  const run = { key: await authenticate(ballast, await ray.newKey()), name: "late", prompt: "e-bikes" };
  const tooDear = { ...steps[2]!, estimate: "900" };
  const start = (work: Step["work"]) => runAgent(ballast, product.services.store, [{ ...steps[0]!, work }, tooDear], run);
  const succeedAfterFailure = async () => {
    await assert.rejects(start(() => Promise.reject(new StepError())), /costs nothing/);
    return { text: "a plan", cost: "10" };
  };
  const error = await start(succeedAfterFailure).catch(String);
  assert.equal(await ray.balance(), "500");
  assert.match(error, /costs nothing/);
});

test("a suspended customer can neither run nor buy", async () => {
  const ida = await newCustomer(product, "ida");
  const key = await ida.newKey();
  await suspend(ballast, "ida");
  assert.equal((await ida.run(key, "first")).status, 403);
  assert.equal((await ida.call("POST", "/billing/packs", { pack: "small", order: "1" })).status, 403);
  await unsuspend(ballast, "ida");
  assert.equal((await ida.run(key, "first")).status, 200);
});

test("a dispute takes the credit back, and pauses auto-recharge until support resumes it", async () => {
  const joe = await newCustomer(product, "joe");
  await joe.call("PUT", "/billing/auto-recharge", recharge);
  await joe.run(await joe.newKey(), "first");
  await mailed("joe", "Auto-recharge has added 1000 credits");

  await bookDispute(ballast, lastPayment().reference);
  const { balance, recharge: state } = await joe.overview();
  assert.deepEqual([balance, state.paused, state.charging], ["400", true, false]);
  await resume(ballast, "joe");
  await until(async () => (await joe.balance()) === "1400");
});

test("support can end the pause of a customer who has never used auto-recharge", async () => {
  const sam = await newCustomer(product, "sam");
  await resume(ballast, "sam"); // without a pause, this changes nothing
  await sam.call("POST", "/billing/packs", { pack: "small", order: "1" });
  await bookDispute(ballast, lastPayment().reference);
  await resume(ballast, "sam");
  await sam.call("PUT", "/billing/auto-recharge", recharge);
  assert.equal((await sam.overview()).recharge.paused, false);
});

test("a dispute of the plan's payment takes back the month that it has bought", async () => {
  const tom = await newCustomer(product, "tom");
  await tom.call("PUT", "/billing/plan");
  const payment = lastPayment().reference;
  await ballast.advanceClock({ by: "15d" }); // the trial ends
  await tom.run(await tom.newKey(), "first");
  await ballast.advanceClock({ to: (await tom.overview()).plan.paidUntil });
  await renew();

  await Promise.all([bookDispute(ballast, payment), bookDispute(ballast, payment)]);
  assert.equal(await tom.balance(), "1900"); // he owes what he has spent in the first month
  await mailed("tom", "A payment of 16.00 USD was disputed, so we have taken back 2000 credits");

  await resume(ballast, "tom");
  await tom.call("PUT", "/billing/plan");
  await bookDispute(ballast, payment); // a late repeat of the webhook
  const { disputed, plan } = await tom.overview();
  assert.deepEqual([disputed, plan.active], [false, true]);
});

test("a dispute after a refund is announced, and a debt is called a debt", async () => {
  const yan = await newCustomer(product, "yan");
  await yan.call("PUT", "/billing/auto-recharge", recharge);
  await ballast.debit("yan", "1");
  await mailed("yan", "Auto-recharge has added 1000 credits");
  await ballast.revokeGrant(lastPayment().reference);
  await yan.call("POST", "/billing/packs", { pack: "medium", order: "1" });
  await ballast.debit("yan", "1104");
  await bookDispute(ballast, yan.paid()[0]!.reference);
  await mailed("yan", "You owe 605 credits.");
  assert.equal((await yan.overview()).disputed, true);
});

test("a dispute of a refunded pack takes nothing more, and protects the card", async () => {
  const uma = await newCustomer(product, "uma");
  await uma.call("POST", "/billing/packs", { pack: "small", order: "1" });
  await uma.call("PUT", "/billing/auto-recharge", { ...recharge, threshold: "100" });
  await ballast.revokeGrant(uma.paid()[0]!.reference);
  await bookDispute(ballast, uma.paid()[0]!.reference);
  const { balance, suspended, disputed, recharge: state } = await uma.overview();
  assert.deepEqual([balance, suspended, disputed, state.terms], ["500", false, true, undefined]);
  assert.equal((await uma.run(await uma.newKey(), "first")).status, 200);
  const buy = async () => (await uma.call("POST", "/billing/packs", { pack: "small", order: "2" })).status;
  assert.equal(await buy(), 403);
  await resume(ballast, "uma");
  await bookDispute(ballast, uma.paid()[0]!.reference); // a late repeat of the webhook
  assert.equal(await buy(), 200);

  const val = await newCustomer(product, "val"); // has never used auto-recharge
  await val.call("POST", "/billing/packs", { pack: "small", order: "1" });
  await ballast.revokeGrant(val.paid()[0]!.reference);
  await bookDispute(ballast, val.paid()[0]!.reference);
  assert.equal((await val.overview()).disputed, true);
});

test("switching auto-recharge off and on ends the pause after a refund", async () => {
  const oli = await newCustomer(product, "oli");
  await oli.call("PUT", "/billing/auto-recharge", recharge);
  await oli.run(await oli.newKey(), "first");
  await mailed("oli", "Auto-recharge has added 1000 credits");
  await ballast.revokeGrant(lastPayment().reference);

  assert.equal((await oli.call("PUT", "/billing/auto-recharge", recharge)).status, 403);
  await oli.call("DELETE", "/billing/auto-recharge");
  const { terms, paused } = (await oli.overview()).recharge;
  assert.deepEqual([terms, paused], [undefined, false]);

  await oli.call("PUT", "/billing/auto-recharge", recharge);
  await until(async () => (await oli.balance()) === "1400");
});

test("only signed requests send a mail or charge a card, and a repeated event sends one mail", async () => {
  const kim = await newCustomer(product, "kim");
  for (const path of ["/ballast/events", "/ballast/top-ups/charge"]) assert.equal((await kim.call("POST", path, {})).status, 401);

  await ballast.debit("kim", "450");
  await mailed("kim", "only 50 credits left");
  const [data] = await ballast.getStatement("kim", { kinds: ["low_balance"] }).toArray();
  const event = { id: "evt_repeated", type: data!.kind, timestamp: data!.log_time, data: { ...data!, account: "kim" } };
  let sent = 0;
  const deliver = () => mailEvent(ballast, product.services.store, () => Promise.resolve(void sent++), event);
  await Promise.all([deliver(), deliver()]); // the sink repeats a request that takes too long
  await deliver();
  assert.equal(sent, 1);
});
