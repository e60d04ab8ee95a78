// What only TypeScript does with charges. The stories in tests/sdk have what all libraries do.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { Ballast, HoldVoidedError, InsufficientFundsError, InvalidRequestError } from "ballastdb";
import { available, ballast, cluster, deadUrl, funded, newDir, proxy, until } from "./support.mjs";

const turningAway = async (t) => (await proxy(t, (x) => x.problem(401, "unauthenticated"))).url;

/** Returns a function that counts the warnings with some words. */
function warnings(t) {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  return (words) => mock.calls.filter((call) => call.arguments[0].includes(words)).length;
}

test("a refusal that a framework discards aborts the signal, and is a warning", async (t) => {
  const [count, meter] = [warnings(t), await ballast.meter(await funded(), "1.00")];
  await meter.add("101").catch(() => {});
  assert.ok(meter.signal.reason instanceof InsufficientFundsError);
  assert.equal(count("goes on unpaid"), 0);
  for (let i = 0; i < 3; i++) await meter.add("101").catch(() => {});
  assert.equal(count("goes on unpaid"), 1);
});

test("after its block, a capture is a warning, and a charge is booked once", async (t) => {
  const [count, account] = [warnings(t), await funded()];
  const hold = await ballast.hold(account, "1.00", (hold) => hold);
  await assert.rejects(hold.capture("0.40"), HoldVoidedError);
  assert.equal(count("voided before its capture"), 1);
  assert.deepEqual(await hold.charge("0.40"), await hold.charge("0.4"));
  await assert.rejects(hold.charge("0.50"), /no other cost/);
  assert.equal(await available(account), "99.60");
});

test("closing the client charges its meters", async () => {
  const [client, account] = [new Ballast({ url: cluster.url }), await funded()];
  await (await client.meter(account, "1.00")).add("0.40");
  await client.close();
  assert.equal(await available(account), "99.60");
});

test("a program that ends reports what it loses", async (t) => {
  const options = { env: { ...process.env, BALLAST_URL: await turningAway(t) }, cwd: new URL("..", import.meta.url) };
  for (const end of ["{}", "process.exit()"]) {
    const program = `new (require(".").Ballast)().charge("alice", "0.40", { id: "sms" }).catch(() => ${end})`;
    const { stderr } = await promisify(execFile)(process.execPath, ["-e", program], options);
    assert.match(stderr, /0.40 to alice, and has given up the charge sms/);
  }
});

test("workers report a loss once, and leave damaged files", async (t) => {
  const [count, account, lost] = [warnings(t), await funded(), []];
  const chargesDir = mkdtempSync(join(tmpdir(), "charges-"));
  t.after(() => rmSync(chargesDir, { recursive: true }));
  const files = (ending) => readdirSync(chargesDir).filter((name) => name.endsWith(ending)).map((name) => join(chargesDir, name));
  const worker = (url) => new Ballast({ url, chargesDir, onUncharged: ({ uncharged }) => lost.push(uncharged) });
  const away = await turningAway(t);
  const first = worker(away);
  await first.charge(account, "102.00");
  await first.close();
  const whole = readFileSync(files(".charge")[0], "utf8");
  const withWrong = (name) => JSON.stringify({ ...JSON.parse(whole), [name]: 7 });
  const damaged = ["", "[]", "null", whole.slice(0, 30), whole, ...Object.keys(JSON.parse(whole)).map(withWrong)];
  damaged.forEach((text, n) => writeFileSync(join(chargesDir, `${n}.charge`), text));
  for (const file of files("")) utimesSync(file, 0, 0);
  await Promise.all([1, 2, 3].map(() => worker([cluster.url, away]).close()));
  assert.deepEqual([lost, await available(account), files(".uncharged").length], [["2.00"], "0.00", 1]);
  assert.deepEqual([count("cannot be read"), files(".charge").length], [3 * damaged.length, damaged.length]);
});

test("only an outage lets trusted customers pay later", async (t) => {
  const billLater = (account) => (account === "trusted" ? "1.00" : "0");
  await assert.rejects(new Ballast({ url: await turningAway(t), billLater, chargesDir: newDir(t) }).meter("trusted", "0.10"), { name: "AuthenticationError" });
  const away = new Ballast({ url: await deadUrl(), timeoutMs: 200, billLater, chargesDir: newDir(t) });
  await (await away.meter("trusted", "0.10")).close();
  await assert.rejects(away.meter("new", "0.10"), { name: /Unavailable|UnknownOutcome/ });
  await away.close();
});

test("a refund that is not done begins no outage", async (t) => {
  warnings(t);
  const account = await funded();
  const { url, seen } = await proxy(t, (x) => (x.path.includes("refund") ? x.problem(503, "unavailable") : x.pass()));
  const through = new Ballast({ url, timeoutMs: 2000, billLater: "1000.00", chargesDir: newDir(t) });
  t.after(() => through.close());
  assert.ok((await through.queueRefund(`${account}-job`)).pending);
  // The refusal may miss the short timeout, but an outage would send no hold.
  await through.hold(account, "500.00", () => {}).catch((error) => assert.ok(error instanceof InsufficientFundsError));
  await until(() => seen.includes("/v1/holds"));
});

test("a refund outlasts an outage, and waits for its charge", async (t) => {
  warnings(t);
  const [account, chargesDir] = [await funded(), mkdtempSync(join(tmpdir(), "refunds-"))];
  t.after(() => rmSync(chargesDir, { recursive: true }));
  const away = await turningAway(t);
  const [job, first] = [`${account}-job`, new Ballast({ url: away, chargesDir })];
  assert.ok((await first.queueRefund(job, { amount: "0.10" })).pending);
  await first.close();
  for (const name of readdirSync(chargesDir)) utimesSync(join(chargesDir, name), 0, new Date(Date.now() - 6000));
  const second = new Ballast({ url: [cluster.url, away], chargesDir });
  const { pending, error, refundOf } = await second.queueRefund(job, { amount: "0.20" });
  assert.deepEqual([pending, error.code, refundOf], [true, "unknown_entry", job]);
  await ballast.debit(account, "1.00", { id: job });
  await until(async () => (await available(account)) === "99.30");
  assert.equal((await second.queueRefund(job)).amount, "0.70");
  await assert.rejects(second.queueRefund(job, { amount: "0" }), /above 0/);
  await second.close();
  assert.deepEqual(readdirSync(chargesDir), []);
});

test("closing sends a refund after its charge", async (t) => {
  warnings(t);
  let isAway = true;
  const { url } = await proxy(t, (x) => (isAway ? x.problem(401, "unauthenticated") : x.pass()));
  const [account, lost] = [await funded(), []];
  const worker = new Ballast({ url, chargesDir: newDir(t), onUncharged: ({ id }) => lost.push(id) });
  for (let n = 0; n < 10; n++) {
    assert.ok((await worker.queueRefund(`${account}-${n}`, { amount: "0.40" })).pending);
    assert.ok((await worker.charge(account, "0.50", { id: `${account}-${n}` })).pending);
  }
  isAway = false;
  await worker.close();
  assert.deepEqual([lost, await available(account)], [[], "99.00"]);
});

test("closing makes a last try, even while an earlier one is under way", async (t) => {
  warnings(t);
  let earlier;
  const { url } = await proxy(t, (x) => {
    if (x.number === 1) x.problem(401, "unauthenticated");
    else if (x.number === 2) earlier = x;
    else return x.pass();
  });
  const [account, lost] = [await funded(), []];
  const worker = new Ballast({ url, chargesDir: newDir(t), onUncharged: ({ id }) => lost.push(id) });
  assert.ok((await worker.charge(account, "0.50")).pending);
  await until(() => earlier);
  const closed = worker.close();
  earlier.problem(401, "unauthenticated");
  await closed;
  assert.deepEqual([lost, await available(account)], [[], "99.50"]);
});

test("a refund ends when its charge cannot arrive", async (t) => {
  const [count, account, lost] = [warnings(t), await funded(), []];
  const worker = new Ballast({ url: cluster.url, chargesDir: newDir(t), onUncharged: ({ refundOf, uncharged }) => lost.push([refundOf, uncharged]) });
  const now = performance.now.bind(performance);
  const start = now();
  t.mock.method(performance, "now", () => start + 5 * (now() - start)); // shortens the grace period
  await ballast.hold(account, "1.00", () => {}, { id: `${account}-voided` });
  for (const job of ["voided", "unknown"]) assert.ok((await worker.queueRefund(`${account}-${job}`)).pending);
  await until(() => lost.length === 1);
  assert.deepEqual(lost, [[`${account}-voided`, "0"]]);
  await ballast.advanceClock({ by: "8d" });
  await until(() => lost.length === 2);
  assert.equal(count("has given up the refund"), 2);
});

test("a charge and a queued refund name the money that goes back", async () => {
  const account = await funded();
  await ballast.setAllowance(account, { amount: "100.00", every: "30d", price: "20.00" });
  await ballast.debit(account, "60.00", { id: `job-${account}` });
  const charge = await ballast.hold(account, "40.00", async (hold) => {
    await ballast.setAllowance(account, { off: true, prorate: true });
    return hold.charge("10.00");
  });
  const refund = await ballast.queueRefund(`job-${account}`, { amount: "10.00" });
  assert.deepEqual([charge.effect.changes[0].refund, refund.effect.changes[0].refund], ["6.00", "2.00"]);
});

test("a refused charge advises only a new attempt, which is booked once", async (t) => {
  warnings(t);
  for (const name of ["hold", "id"]) {
    const ledger = `moved-${name}`; // a standby refuses a charge with a hold too
    const [account, standby] = [`${ledger}-ann`, `@${ledger}/standby`];
    await ballast.createLedger(ledger, "USD", 2);
    await ballast.submitGroup([{ create_account: { account, ledger } }, { credit: { account, amount: "100.00" } }]);
    await ballast.createAccount(standby, { ledger, reference: "@standby" });
    await ballast.setFrozen(standby, true, { credits_too: true });
    const job = { [name]: `${account}-job` };
    for (let i = 0; i < 2; i++) {
      const { message } = (await ballast.charge(account, "4.00", job)).error;
      assert.ok(message.includes(`createCharge(..., { ${name}: "${account}-job", retry_refused: true })`), message);
      assert.doesNotMatch(message, /debit/);
    }
    await ballast.setFrozen(standby, false);
    await ballast.createCharge(account, "4.00", { ...job, retry_refused: true });
    assert.equal((await ballast.charge(account, "4.00", job)).error, undefined);
    assert.equal(await available(account), "96.00");
  }
});

test("the warning says how much was charged", async (t) => {
  const count = warnings(t);
  await ballast.charge(await funded(), "104.00");
  assert.equal(count("(100.00 of 104.00 was charged). The debt limit does not cover this cost."), 1);
});

test("repeating a refused loss says what to do", async (t) => {
  warnings(t);
  const loss = await ballast.charge("nobody", "1.00");
  await assert.rejects(ballast.repeatCharge(loss.request), /retry_refused: true/);
});

test("a cost with too many decimal places books nothing, and the corrected call books once", async (t) => {
  const [account, chargesDir, lost] = [await funded(), newDir(t), []];
  const client = new Ballast({ url: cluster.url, chargesDir, onUncharged: (loss) => lost.push(loss) });
  await assert.rejects(client.charge(account, "4.005"), { name: "InvalidRequestError", field: "amount", message: /Nothing was charged/ });
  const work = async (hold) => {
    await assert.rejects(hold.charge("4.005"), InvalidRequestError);
    const { state, expires } = await ballast.getHold(hold.id);
    assert.equal(state, "open");
    await ballast.advanceClock({ by: "100ms" });
    await until(async () => (await ballast.getHold(hold.id)).expires !== expires);
    await hold.charge("4.01");
  };
  await client.hold(account, "5.00", work, { timeout: "1s" });
  await assert.rejects(client.hold(account, "5.00", (hold) => hold.charge("4.005")), InvalidRequestError);
  assert.deepEqual([await available(account), lost, readdirSync(chargesDir)], ["95.99", [], []]);
});

test("a pending cost with too many decimal places books its whole units", async (t) => {
  warnings(t);
  const [account, lost] = [await funded(), []];
  const { url } = await proxy(t, (x) => (x.number === 1 ? x.problem(401, "unauthenticated") : x.pass()));
  const client = new Ballast({ url, chargesDir: newDir(t), onUncharged: ({ uncharged }) => lost.push(uncharged) });
  assert.ok((await client.charge(account, "4.005")).pending);
  await client.close();
  assert.deepEqual([await available(account), lost], ["96.00", ["0.005"]]);
});

test("rounding reads an account at most once", async (t) => {
  const [held, other, { url, seen }] = [await funded(), await funded(), await proxy(t)];
  const [client, up] = [new Ballast({ url }), { rounding: "up" }];
  assert.equal((await client.hold(held, "1.00", (hold) => hold.charge("0.401", up))).amount, "0.41");
  assert.equal((await client.charge(other, "2.000", up)).amount, "2.00");
  assert.deepEqual(seen, ["/v1/holds", "/v1/charges", "/v1/charges"]);
  for (let i = 0; i < 3; i++) await client.charge(other, "0.001", up);
  assert.deepEqual([seen.filter((path) => path.startsWith("/v1/accounts")).length, await available(other)], [1, "97.97"]);
});
