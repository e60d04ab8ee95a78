import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { AccountFrozenError, Ballast, InsufficientFundsError, UnknownOutcomeError, VelocityExceededError } from "ballastdb";
import { ballast, funded, proxy, until } from "./support.mjs";

async function books(account) {
  const { posted, held } = await ballast.getAccount(account);
  return `${posted} ${held}`;
}

async function addUntilRefused(meter, cost) {
  try {
    for (let i = 0; i < 100; i++) await meter.add(cost);
  } finally {
    await meter.close();
  }
}

test("a meter holds a step at a time, and charges the sum", async () => {
  const account = await funded();
  const meter = await ballast.meter(account, "1.00", { reference: "chat-7", code: 5 });
  assert.equal(await books(account), "100.00 1.00");
  for (let i = 0; i < 4; i++) await meter.add("0.30");
  assert.equal(await books(account), "99.10 1.00");
  await meter.add("2.5"); // more than a step
  assert.equal(await books(account), "98.80 2.50");
  await meter[Symbol.asyncDispose]();
  assert.deepEqual([meter.total, await books(account)], ["3.70", "96.30 0.00"]);
  const entries = (await ballast.getStatement(account).toArray()).filter(({ hold }) => hold);
  assert.deepEqual(new Set(entries.map(({ reference, code }) => `${reference} ${code}`)), new Set(["chat-7 5"]));
  await assert.rejects(meter.add("0.01"), /closed/);
});

test("a meter stops the work when the money runs out, or at a cap", async () => {
  const [account, capped] = [await funded(), await funded()];
  await assert.rejects(addUntilRefused(await ballast.meter(account, "40"), "3"), InsufficientFundsError);
  assert.equal(await books(account), "1.00 0.00");
  await assert.rejects(addUntilRefused(await ballast.meter(account, "40"), "1"), InsufficientFundsError);
  assert.equal(await books(account), "0.00 0.00");
  await assert.rejects(ballast.meter(account, "40"), InsufficientFundsError);
  await ballast.setCaps(capped, { caps: [{ limit: "2.50", window: "1d" }] });
  await assert.rejects(addUntilRefused(await ballast.meter(capped, "1.00"), "0.25"), VelocityExceededError);
  assert.equal(await books(capped), "97.50 0.00");
});

test("a meter does not count a cost that the ledger cannot book", async () => {
  const account = await funded();
  await assert.rejects(ballast.meter(account, "1.00", { id: "job" }), TypeError);
  const meter = await ballast.meter(account, "1.00");
  for (const cost of ["0.001", "-0.01", "NaN", "1e3", "", 0.1, undefined]) await assert.rejects(meter.add(cost), TypeError);
  await meter.add("0");
  await meter.close();
  assert.equal(await books(account), "100.00 0.00");
});

test("costs that are not awaited still come before the end of the meter", async () => {
  const account = await funded();
  const meter = await ballast.meter(account, "1.00");
  for (let i = 0; i < 50; i++) void meter.add("0.070");
  await meter.close();
  assert.equal(await books(account), "96.50 0.00");
});

test("a meter that is idle holds nothing, and reports a refusal at its next call", async () => {
  const account = await funded();
  const meter = await ballast.meter(account, "1.00", { timeout: "300ms" });
  for (const wanted of ["99.60 0.00", "99.20 0.00"]) {
    await meter.add("0.40");
    await until(async () => (await books(account)) === wanted);
  }
  const slow = await ballast.meter(account, "1.00", { timeout: "3s" });
  await slow.add("0.40");
  await Promise.all([once(process, "warning"), ballast.setFrozen(account, true)]);
  await assert.rejects(slow.close(), AccountFrozenError);
  assert.equal(await books(account), "99.20 0.00");
});

test("a meter repeats a charge with an unknown outcome, and books it once", async (t) => {
  const account = await funded();
  const script = [];
  const { url } = await proxy(t, (x) => (script.length > 0 ? script.shift()(x) : x.pass()));
  const meter = await new Ballast({ url }).meter(account, "1.00");
  await meter.add("0.80");
  script.push((x) => x.dropAnswer(), (x) => x.problem(401, "unauthenticated"));
  await assert.rejects(meter.add("0.80"), UnknownOutcomeError);
  await meter.add("0.10");
  await meter.close();
  assert.equal(await books(account), "99.10 0.00");
});

test("a meter debits what was delivered if its hold has expired", async () => {
  const account = await funded();
  const meter = await ballast.meter(account, "1.00", { timeout: "10m" });
  await meter.add("0.40");
  await ballast.advanceClock({ by: "11m" });
  await meter.close();
  assert.equal(await books(account), "99.60 0.00");
});

test("a step that expires before its answer comes is held again", async (t) => {
  const account = await funded();
  const { url } = await proxy(t, async (x) => {
    if (x.number !== 2) return x.pass(); // the first request reads the budget
    await x.forward();
    await ballast.advanceClock({ by: "2m" });
    x.outgoing.destroy();
  });
  const meter = await new Ballast({ url }).meter(account, "1.00");
  await meter.add("0.40");
  await meter.close();
  assert.equal(await books(account), "99.60 0.00");
});
