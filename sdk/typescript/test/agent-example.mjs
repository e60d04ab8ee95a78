// Does what the README of examples/agent-typescript says. It runs in that folder.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { Ballast } from "ballastdb";
import { until } from "../../../examples/agent-typescript/test/helpers.ts";
import { fakeStripe } from "./fake-stripe.mjs";
import { Payment, read } from "./stripe/stripe.mjs";
import { cluster } from "./support.mjs";

after(cluster.stop);

/** Does what `npm start` does, and signs in as the demo's customer. */
async function startDemo(t, cwd, env) {
  const demo = spawn("node", ["demo/start.ts"], { cwd, env: { ...process.env, ...env, PORT: "0" }, stdio: "pipe" });
  t.after(() => demo.kill());
  demo.stderr.pipe(process.stderr);
  let output = "";
  demo.stdout.on("data", (text) => (output += text));
  await until(() => output.includes("Ctrl-C") || demo.exitCode !== null);
  assert.equal(demo.exitCode, null, "The demo has not started.");

  const [link, url] = /(http:\S+)\/demo\/sign-in\/\S+/.exec(output);
  const [Cookie] = (await fetch(link, { redirect: "manual" })).headers.get("Set-Cookie").split(";");
  const call = (method, path, body) => fetch(url + path, { method, headers: { Cookie, "Content-Type": "application/json" }, body: JSON.stringify(body) });
  return { demo, output, url, call, overview: async () => (await call("GET", "/billing/overview?timezone=UTC")).json() };
}

test("the demo's link, its curl command and its prompt work, and it stops cleanly", async (t) => {
  const { demo, output, overview } = await startDemo(t);
  const before = await overview();
  const { stdout } = await promisify(execFile)("sh", ["-c", /curl .*\n.*/.exec(output)[0]]);
  assert.equal(before.balance - (await overview()).balance, Number(JSON.parse(stdout).credits));

  const [signIn] = /http:\S+\/console\S+/.exec(output);
  const [Cookie] = (await fetch(signIn, { redirect: "manual" })).headers.get("Set-Cookie").split(";");
  assert.match(await (await fetch(new URL("/console/?q=ada", signIn), { headers: { Cookie } })).text(), /<b>anna<\/b>/);
  let answer = "";
  demo.stdout.on("data", (text) => (answer += text));
  demo.stdin.write("console anna\n");
  await until(() => answer.includes("/console/"));

  const effects = {
    "advance 30d": (now) => now.plan.paidUntil > before.plan.paidUntil && Date.parse(now.now) - Date.parse(before.now) === 30 * 24 * 60 * 60 * 1000,
    "suspend ada": (now) => now.suspended,
    "unsuspend ada": (now) => !now.suspended,
    "dispute pay_1": (now) => now.disputed,
    "resume ada": (now) => !now.disputed,
  };
  for (const [command, hasEffect] of Object.entries(effects)) {
    demo.stdin.write(`${command}\n`);
    await until(async () => hasEffect(await overview()));
  }
  demo.kill("SIGINT");
  assert.deepEqual(await once(demo, "close"), [0, null]);
});

/** Returns a copy of the example, in which the README's steps for real cards are done. Its Stripe is at `address`. */
async function copyWithStripe(t, address) {
  const copy = await mkdtemp(join(tmpdir(), "agent-stripe-"));
  t.after(() => rm(copy, { recursive: true }));
  await cp(".", copy, { recursive: true, filter: (path) => basename(path) !== "node_modules" });
  await mkdir(join(copy, "node_modules"));
  const packages = [...(await readdir("node_modules")).map((name) => `node_modules/${name}`), "../../sdk/typescript/node_modules/stripe"];
  for (const path of packages) await symlink(resolve(path), join(copy, "node_modules", basename(path)));

  const [steps] = /### Real cards[^]*?\n### /.exec(await readFile("README.md", "utf8"));
  for (const [, name, path] of steps.matchAll(/\[(stripe[\w-]*\.ts)]\((.+?)\)/g)) await cp(path, join(copy, "src", name));
  async function append(file, old, added) {
    const text = await readFile(join(copy, file), "utf8");
    assert.ok(text.includes(old), `${file} lacks ${old}`);
    await writeFile(join(copy, file), text.replace(old, old + added));
  }
  for (const [, line, added] of steps.matchAll(/^ (.+)\n\+(.+)$/gm)) await append("demo/start.ts", `\n${line}\n`, `${added}\n`);
  await append("src/stripe-shop.ts", "timeout: 8000", `, ...(${JSON.stringify(address)} as const)`);
  return copy;
}

test("with the Stripe recipe copied in, the demo takes payments, and books their refunds and disputes", async (t) => {
  const { stripe, address, intents } = await fakeStripe(t, read);
  const copy = await copyWithStripe(t, address);
  await promisify(execFile)("npm", ["run", "check"], { cwd: copy }).catch(({ stdout }) => assert.fail(stdout));
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined }; // with this variable, node would run no test
  const tests = await promisify(execFile)("node", ["--test", "--test-name-pattern=a pack is paid once", "test/product.test.ts"], { cwd: copy, env });
  assert.match(tests.stdout, /a pack is paid once/); // the example's tests keep the simulated cards
  const secret = "whsec_test";
  const { demo, output, url, call, overview } = await startDemo(t, copy, { STRIPE_SECRET_KEY: "sk_test_fake", STRIPE_WEBHOOK_SECRET: secret, CARD: "cus_1/pm_good/4242" });
  const [, ada] = /suspend (\S+),/.exec(output);
  assert.deepEqual(intents, [], "The start has charged the card.");
  assert.equal((await call("PUT", "/demo/card", { card: "visa-4242" })).status, 409);
  assert.equal((await call("PUT", "/billing/plan")).status, 200);
  assert.equal((await call("PUT", "/billing/auto-recharge", { pack: "small", threshold: "250", limit: "3" })).status, 200);
  assert.deepEqual(intents.map(({ amount, currency, customer }) => `${amount} ${currency} ${customer}`), ["1600 usd cus_1"]);
  const ballast = new Ballast({ url: /(http:\S+)\/console/.exec(output)[1] });
  t.after(() => ballast.close());

  function post(event, signedWith = secret) {
    const payload = JSON.stringify(event);
    const headers = { "Content-Type": "application/json", "Stripe-Signature": stripe.webhooks.generateTestHeaderString({ payload, secret: signedWith }) };
    return fetch(`${url}/stripe/events`, { method: "POST", headers, body: payload });
  }
  let balance = 1200;
  /** Delivers each event twice, and returns how the balance has changed since the last delivery. */
  async function deliver(events) {
    const before = balance;
    for (const event of [...events, ...events]) assert.equal((await post(event)).status, 200, event.type);
    balance = Number((await overview()).balance);
    return balance - before;
  }
  function lastPayment() {
    const payment = new Payment(intents[0].id.replace("pi_", ""));
    Object.assign(payment.charge, { amount: intents[0].amount, metadata: intents[0].metadata });
    return payment;
  }
  async function buyWith(card) {
    await ballast.setLabels(ada, { labels: { card: `cus_1/${card}` } });
    return (await call("POST", "/billing/packs", { pack: "small", order: (await overview()).purchase.order })).status;
  }

  await ballast.debit(ada, String((await overview()).balance - 200));
  await until(async () => (await overview()).balance === String(balance)); // auto-recharge
  assert.equal(await deliver(lastPayment().refund(500)), -500);
  for (const card of ["pm_declined", "pm_3ds"]) assert.equal(await buyWith(card), 402, card);
  assert.equal(intents[0].status, "canceled"); // nobody can pay it later

  assert.equal(await buyWith("pm_500"), 503); // the card is charged, but the answer is an error
  const paid = { id: "evt_paid", object: "event", type: "payment_intent.succeeded", data: { object: intents[0] } };
  assert.equal((await post(paid, "whsec_other")).status, 401);
  assert.equal(await deliver([paid]), 1000);
  assert.equal(await deliver(lastPayment().refund(1000)), -1000);

  let alerts = "";
  demo.stderr.on("data", (text) => (alerts += text));
  intents.unshift({ ...intents[0], id: "pi_late", metadata: { account: ada, key: `${ada}/pack/1` } }); // this order has ended as declined
  assert.equal(await deliver([{ ...paid, data: { object: intents[0] } }]), 0);
  await until(() => alerts.includes(`The payment pi_late of ${ada} has bought nothing`));

  assert.equal(await buyWith("pm_500"), 503);
  const disputed = lastPayment();
  assert.equal(await deliver(disputed.dispute(1000)), 0); // the dispute overtakes its payment's event
  assert.equal(await buyWith("pm_good"), 403);
  await until(async () => !(await overview()).plan.active);
  assert.equal(await deliver(disputed.win(1)), 1000);

  await ballast.setTopUpPolicy(ada, { resume: true, merge: true, threshold: "1" });
  assert.equal(await buyWith("pm_good"), 200);
  const [last, payments] = [lastPayment(), intents.length];
  const order = { pack: "paying", pack_terms: JSON.stringify({ credits: "1000", price: "10.00", card: "cus_1/pm_good" }) };
  await ballast.setLabels(ada, { labels: order }); // the server has stopped before it charged the card
  await deliver([{ ...paid, data: { object: intents.find(({ id }) => id === "pi_late") } }]);
  assert.equal(intents.length, payments, "The event of an ended order has charged the card.");
  await deliver(last.dispute(1000));
  assert.equal(intents.length, payments, "The event of a dispute has charged the card.");
});
