// Plays stories.json against both recipes for Stripe. TestStripeStories in tests/sdk runs this file.
//
// A story has its `sales`, its `steps`, and its end: the `credit` in percent of what was bought,
// what a `person` must have been told, and whether top-ups must be `paused`. At the end no event may
// be failing, and all events come again in reverse order, which must change nothing.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { buffer } from "node:stream/consumers";
import { after, describe, test } from "node:test";
import { startCluster } from "ballastdb/testing";
import { python, typescript } from "./recipes.mjs";
import { sales, settle } from "./sales.mjs";
import { listen, Payment } from "./stripe.mjs";

const { groups, stories } = JSON.parse(readFileSync(new URL("stories.json", import.meta.url)));
const { ballast, url, stop } = await startCluster();
after(stop);
await ballast.createLedger("usd", "USD", 2);

/** By account: what happens to the next write of a recipe. */
const interceptors = new Map();

const proxy = await listen(async (incoming, outgoing) => {
  const body = await buffer(incoming);
  const forward = () => new Promise((resolve) => request(url + incoming.url, { method: incoming.method, headers: incoming.headers }, resolve).end(body));
  const account = incoming.url === "/v1/groups" && /customer\d+/.exec(incoming.headers["idempotency-key"])[0];
  if (await interceptors.get(account)?.(forward, outgoing)) return;
  const answer = await forward();
  answer.pipe(outgoing.writeHead(answer.statusCode, answer.headers));
});

const recipes = { typescript: await typescript(proxy), python: await python(proxy) };

class Customer {
  static count = 0;
  ballast = ballast;
  account = `customer${++Customer.count}`;
  payment = new Payment(this.account);
  bought = 100;
  events = [];
  late = [];
  failing = new Map();
  told = [];

  constructor(recipe) {
    this.recipe = recipe;
  }

  amount = (percent) => ((this.bought * percent) / 100).toFixed(2);

  /** Returns the balance and the credit that has not started, in percent. */
  async credit() {
    const [{ posted }, grants] = await Promise.all([ballast.getAccount(this.account), ballast.listGrants(this.account).toArray()]);
    return (100 * grants.reduce((sum, { waiting = 0 }) => sum + Number(waiting), Number(posted))) / this.bought;
  }

  async deliver(event) {
    const { failed, told } = await this.recipe(structuredClone(event));
    if (failed) this.failing.set(event, failed);
    else this.failing.delete(event);
    if (told) {
      this.told.push(told);
      assert.match(told, new RegExp(`\\d\\.\\d\\d USD, charge ${this.payment.charge.id}`));
      assert.match(told, new RegExp(`account ${this.account}|ballast_grant`));
    }
  }

  async deliverAll(events) {
    for (const event of [...events]) await this.deliver(event);
  }

  /** Plays a step at Stripe, and returns its events. */
  atStripe(step) {
    const { payment } = this;
    const [verb, ...words] = step.split(" ");
    const explained = words[0] === "dispute" ? payment.disputes.at(-1) : payment.charge;
    const events = verb === "explain" ? payment.explain(explained, ...words.slice(-2)) : payment[verb](...words.map(Number));
    this.events.push(...events);
    return events;
  }

  async play(step) {
    for (const [pattern, action] of steps) {
      const match = pattern.exec(step);
      if (match) return action(this, ...match.slice(1));
    }
    return this.deliverAll(this.atStripe(step));
  }
}

/** The steps that are more than a change at Stripe whose events come at once. Amounts are in percent of what was bought. */
const steps = [
  [/^credit (.+)/, async (c, percent) => assert.equal(await c.credit(), Number(percent))],
  [/^failing$/, (c) => assert.ok(c.failing.size > 0, "no event is failing")],
  [/^spend (.+)/, (c, percent) => ballast.debit(c.account, c.amount(percent))],
  [/^hold (.+)/, (c, percent) => ballast.createHold(c.account, c.amount(percent), { id: `job_${c.account}` })],
  [/^release$/, (c) => ballast.voidHold(`job_${c.account}`)],
  [/^revoke (.+)/, (c, percent) => ballast.revokeGrant(c.payment.charge.payment_intent, { amount: c.amount(percent) })],
  [/^other credit$/, (c) => ballast.createGrant(c.account, c.amount(100), { price: "50.00", currency: "USD", id: `il_next_${c.account}` })],
  [/^settle (.+)/, settle],
  [/^(suspend|freeze)$/, (c, how) => ballast.setFrozen(c.account, true, { suspended: how === "suspend" })],
  [/^close$/, close],
  [/^late (.+)/, (c, step) => c.late.push(...c.atStripe(step))],
  [/^repeat$/, (c) => c.deliverAll(c.events)],
  [/^failures repeat(?:: (.+))?$/, repeatFailures],
  [/^told (.+)/, (c, text) => assert.match(c.told.at(-1), new RegExp(text))],
  [/^at once$/, (c) => Promise.all([...c.late, ...c.late.splice(0)].map((event) => c.deliver(event)))],
  [/^before the write: (.+)/, beforeTheWrite],
  [/^lose the answer$/, loseTheAnswer],
];

/** Delivers the events of failed refunds again. They must tell a person `text`, or else nothing. */
async function repeatFailures(customer, text = "^$") {
  const before = customer.told.length;
  await customer.deliverAll(customer.events.filter(({ type }) => type.startsWith("refund.")));
  assert.match(customer.told.slice(before).join("\n"), new RegExp(text));
}

async function close({ account, payment: { charge: { metadata } } }) {
  if (metadata.ballast_top_up) await ballast.setTopUpPolicy(account, { off: true });
  if (metadata.ballast_grant) await ballast.setAllowance(account, { off: true });
  await ballast.closeAccount(account);
}

function beforeTheWrite(customer, step) {
  interceptors.set(customer.account, async () => {
    interceptors.delete(customer.account);
    await (customer.overtaking = customer.play(step));
  });
}

/** The write takes effect, and the library's retry is turned away. So the library cannot learn the outcome. */
function loseTheAnswer({ account }) {
  function refuse(_, outgoing) {
    interceptors.delete(account);
    const problem = JSON.stringify({ status: 401, code: "unauthenticated", detail: "The token has expired." });
    return outgoing.writeHead(401, { "Content-Type": "application/problem+json" }).end(problem);
  }
  interceptors.set(account, async (forward, outgoing) => {
    (await forward()).resume();
    interceptors.set(account, refuse);
    return outgoing.destroy();
  });
}

async function tell(story, sale, recipe) {
  const customer = new Customer(recipe);
  await ballast.createAccount(customer.account, { ledger: "usd" });
  await sales[sale](customer);
  for (const step of story.steps) await customer.play(step);
  await customer.overtaking; // a library that has waited too long sends its write again, and so ends first
  await customer.deliverAll([...customer.late, ...customer.failing.keys()]);
  assert.ok(!interceptors.has(customer.account), "the recipe has sent no write");
  assert.deepEqual([await customer.credit(), [...customer.failing.values()]], [story.credit, []]);
  await customer.deliverAll(customer.events.toReversed());
  assert.deepEqual([await customer.credit(), [...customer.failing.values()]], [story.credit, []], "after all events came again");
  if (story.person) assert.match(customer.told.join("\n"), new RegExp(story.person));
  else assert.deepEqual(customer.told, []);
  if (story.paused) assert.ok((await ballast.getTopUpPolicy(customer.account)).paused, "top-ups are not paused");
}

function addTests(recipe, stories) {
  for (const [number, story] of stories.entries()) {
    const all = groups[story.sales] ?? [story.sales].flat();
    // The slow tier plays a story with each of its sales. The quick tier takes turns.
    for (const sale of process.env.BALLAST_SLOW ? all : [all[number % all.length]]) {
      test(`${story.story}: ${sale}`, () => tell(story, sale, recipe));
    }
  }
}

// The libraries put writes of the same moment into one request, so a story that intercepts a write runs alone.
const intercepts = ({ steps }) => /^(before the write|lose the answer)/.test(steps[0]);

for (const [language, recipe] of Object.entries(recipes)) {
  describe(language, { concurrency: 4 }, () => addTests(recipe, stories.filter((story) => !intercepts(story))));
  describe(`${language}, with intercepted writes`, () => addTests(recipe, stories.filter(intercepts)));
}
