// Does what the README of examples/agent-typescript says. It runs in that folder.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { startProduct } from "../../../examples/agent-typescript/demo/product.ts";
import { newCustomer, until } from "../../../examples/agent-typescript/test/helpers.ts";
import { fakeStripe, stripeProcessor } from "./fake-stripe.mjs";
import { ballast, cluster } from "./support.mjs";

after(cluster.stop);

test("the demo's link, its curl command and its prompt work, and it stops cleanly", async (t) => {
  const demo = spawn("node", ["demo/start.ts"], { env: { ...process.env, PORT: "0" }, stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => demo.kill());
  let output = "";
  demo.stdout.on("data", (text) => (output += text));
  await until(() => output.includes("Ctrl-C"));

  const [link, url] = /(http:\S+)\/demo\/sign-in\/\S+/.exec(output);
  const [Cookie] = (await fetch(link, { redirect: "manual" })).headers.get("Set-Cookie").split(";");
  const overview = async () => (await fetch(`${url}/billing/overview?timezone=UTC`, { headers: { Cookie } })).json();
  const before = await overview();
  const { stdout } = await promisify(execFile)("sh", ["-c", /curl .*\n.*/.exec(output)[0]]);
  assert.equal(before.balance - (await overview()).balance, Number(JSON.parse(stdout).credits));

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

test("auto-recharge charges the pack's price with the Stripe recipe", async (t) => {
  const { stripe, intents } = await fakeStripe(t);
  const product = await startProduct(ballast, cluster.endpoints, { log() {}, replace: { processor: stripeProcessor(stripe) } });
  t.after(product.stop);
  const ann = await newCustomer(product, "ann", "cus_123/pm_good");
  await ann.call("PUT", "/billing/auto-recharge", { pack: "medium", threshold: "500", limit: "1" });
  await ballast.debit("ann", "1");
  await until(async () => (await ann.balance()) === "2999");
  assert.deepEqual(intents.map(({ amount, currency, customer }) => [amount, currency, customer]), [[2200, "usd", "cus_123"]]);
});
