import assert from "node:assert/strict";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Ballast, HoldVoidedError, UnknownOutcomeError } from "ballastdb";
import { available, ballast, funded, proxy, until } from "./support.mjs";

const kinds = async (account) => (await ballast.getStatement(account, { forward: true }).toArray()).slice(2).map(({ kind }) => kind);

test("a hold is voided unless it is captured", async () => {
  const account = await funded();
  const failure = new Error("the work failed");
  await assert.rejects(ballast.hold(account, "1.00", () => Promise.reject(failure)), failure);
  await ballast.hold(account, "1.00", () => {});
  await ballast.hold(account, "1.00", (hold) => hold.capture("0.00"));
  await assert.rejects(ballast.hold(account, "1.00", (hold) => hold.capture(undefined)), TypeError);
  assert.deepEqual(await kinds(account), Array(4).fill(["hold_created", "hold_voided"]).flat());
});

test("a capture that is not awaited still comes before the end", async () => {
  const account = await funded();
  await ballast.hold(account, "1.00", (hold) => void hold.capture("0.40"));
  assert.equal(await available(account), "99.60");
});

test("a hold is extended while the work runs, and its signal says when it is lost", async () => {
  const account = await funded();
  const work = async (hold) => {
    const expiry = async () => Date.parse((await ballast.getHold(hold.id)).expires);
    const first = await expiry();
    await ballast.advanceClock({ by: "500ms" });
    await until(async () => (await expiry()) === first + 500);
    await ballast.voidHold(hold.id);
    await until(() => hold.signal.aborted);
    assert.ok(hold.signal.reason instanceof HoldVoidedError);
  };
  await ballast.hold(account, "1.00", work, { timeout: "1s" });
});

test("a capture with an unknown outcome keeps its id, and the hold is not voided", async (t) => {
  const account = await funded();
  let captures = 0;
  const { url, seen } = await proxy(t, (x) => {
    if (!x.path.endsWith("/capture") || ++captures === 4) return x.pass();
    return captures === 1 ? x.dropAnswer() : x.problem(401, "unauthenticated");
  });
  const client = new Ballast({ url });
  await client.hold(account, "1.00", async (hold) => {
    await assert.rejects(hold.capture("0.40"), UnknownOutcomeError);
    await assert.rejects(hold.capture("0.40"), UnknownOutcomeError);
    assert.equal((await hold.capture("0.40")).replayed, true);
  });
  captures = 0;
  await assert.rejects(client.hold(account, "1.00", (hold) => hold.capture("0.40")), UnknownOutcomeError);
  assert.equal(await available(account), "99.20");
  assert.ok(!seen.some((path) => path.endsWith("/void")));
});

test("a void that fails does not hide the error of the work", async (t) => {
  const { url } = await proxy(t, (x) => (x.path.endsWith("/void") ? x.problem(401, "unauthenticated") : x.pass()));
  const failure = new Error("the work failed");
  await assert.rejects(new Ballast({ url }).hold(await funded(), "1.00", () => Promise.reject(failure)), failure);
});

test("a hold that was made is never reported as not done", async (t) => {
  const account = await funded();
  const script = [(x) => x.dropAnswer(), (x) => x.pass(), (x) => x.problem(401, "unauthenticated")];
  const { url } = await proxy(t, (x) => script.shift()(x));
  const error = await new Ballast({ url }).hold(account, "4.00", assert.fail).catch((error) => error);
  assert.ok(error instanceof UnknownOutcomeError, error);
  assert.equal((await ballast.hold(account, "4.00", (hold) => hold.capture("1.00"), { id: error.id })).available, "99.00");
});

test("work that can never end stops extending its hold", async (t) => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc");
  const { url, seen } = await proxy(t);
  const client = new Ballast({ url });
  const extensions = (id) => seen.filter((path) => path === `/v1/holds/${id}/extend`).length;
  void client.hold(await funded(), "1.00", () => new Promise(() => {}), { id: "abandoned", timeout: "150ms" });
  await until(() => extensions("abandoned") > 0);
  // A hold that is in use measures the time. If both were extended, they would share batches.
  const work = () =>
    until(async () => {
      const before = seen.length;
      collect();
      await until(() => seen.length >= before + 5);
      return seen.slice(before).every((path) => path === "/v1/holds/working/extend");
    });
  await client.hold(await funded(), "1.00", work, { id: "working", timeout: "150ms" });
});
