// Counts what a client sends when it has more work than the cluster can do. The tests replace the
// clock of all clients, so they have their own process.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { Ballast } from "ballastdb";
import { Members } from "../dist/members.js";
import { runtime } from "../dist/runtime.js";
import { storage } from "../dist/storage.js";

// A client that bills later needs a directory, but a real disk would not follow the tests' clock.
storage.openDirectory = () => ({ owner: {}, save: async () => "file", settle: async () => true, leftOver: async () => [] });

const url = "http://127.0.0.1:1";
const times = (count, call) => Array.from({ length: count }, (_, i) => call(i).catch((error) => error));
const sizes = (requests) => requests.map(({ items }) => items.length);
const sum = (numbers) => numbers.reduce((a, b) => a + b, 0);

/** Returns a client, the requests that wait for the test's answer, and a function that lets time pass. */
function connect(t, options) {
  const [sent, timers] = [[], new Set()];
  let now = Math.ceil(runtime.now());
  runtime.now = () => now;
  runtime.clearTimer = (timer) => timers.delete(timer);
  runtime.setTimeout = runtime.setLimit = (run, ms) => {
    const timer = { run, at: now + ms, unref() {} };
    timers.add(timer);
    return timer;
  };
  t.mock.method(Members.prototype, "send", (request, options) => {
    const isBatch = request.path === "/v1/batch";
    const items = isBatch ? JSON.parse(request.body).requests : [request];
    return new Promise((resolve) => {
      const answer = (status = 200, code = "") => {
        const one = { member: url, status, body: { amount: "1", code, detail: code } };
        resolve(isBatch ? { member: url, status: 200, body: items.map(() => one) } : one);
      };
      sent.push({ items, answer, ...options });
    });
  });
  const pass = async (ms = 0) => {
    now += ms;
    for (const timer of timers) if (timer.at <= now && timers.delete(timer)) timer.run();
    for (let i = 0; i < 3; i++) await turn();
  };
  const answerAfter = async (ms, ...how) => {
    await pass();
    await pass(ms);
    for (const request of sent.splice(0)) request.answer(...how);
    await pass();
  };
  return { client: new Ballast({ url, ...options }), sent, pass, answerAfter };
}

for (const latencyMs of [100, 1000]) {
  test(`more changes are sent while answers take ${latencyMs} ms, and fewer when they slow down`, async (t) => {
    const { client, sent, pass, answerAfter } = connect(t);
    times(9000, () => client.debit("ann", "1"));
    await pass();
    assert.deepEqual(sizes(sent), [256, 256]);
    for (let i = 0; i < 2; i++) await answerAfter(latencyMs);
    assert.equal(sum(sizes(sent)), 2000);
    await answerAfter(3900);
    assert.ok(sum(sizes(sent)) < 1100, String(sizes(sent)));
    assert.equal(sent[0].waitMs, 12_000);
  });
}

test("a burst is served whole although slow disks take 3 seconds", async (t) => {
  const { client, answerAfter } = connect(t);
  let served = 0;
  times(12_000, () => client.debit("ann", "1").then(() => served++));
  for (let i = 0; i < 6; i++) await answerAfter(3000);
  assert.equal(served, 12_000);
});

test("a slow cluster gets no more changes once its latency has doubled", async (t) => {
  const { client, sent, pass, answerAfter } = connect(t);
  times(9000, () => client.debit("ann", "1"));
  await pass();
  for (let i = 0; i < 4; i++) {
    await answerAfter(5 * sum(sizes(sent)));
    assert.ok(sum(sizes(sent)) <= 1024, String(sizes(sent)));
  }
});

test("a group stays behind the holds that it changes, and ahead of changes to its own holds", async (t) => {
  const { client, sent, pass, answerAfter } = connect(t);
  const hold = { hold: { account: "ann", amount: "1" } };
  void client.createHold("ann", "1", { id: "first" });
  void client.submitGroup([hold, hold, { void_hold: { hold: "first" } }, { extend_hold: { hold: "job" } }], { id: "job" });
  void [client.voidHold("job"), client.createCharge("ann", "1", { hold: "job/2" })];
  await pass();
  for (const paths of [["/v1/holds"], ["/v1/groups"], ["/v1/holds/job/void", "/v1/charges"]]) {
    assert.deepEqual(sent.map(({ items }) => items[0].path), paths);
    await answerAfter(1);
  }
});

test("a group counts as its operations", async (t) => {
  const { client, sent, pass } = connect(t);
  times(100, () => client.submitGroup(Array(10).fill({ debit: { account: "alice", amount: "1.00" } })));
  await pass();
  assert.deepEqual(sizes(sent), [25, 25]);
});

test("with one URL, overtaken requests are bounded too", async (t) => {
  for (const [atOnce, requests] of [[1, 8], [600, 2]]) {
    await t.test(`${atOnce} at once`, async (t) => {
      const { client, sent, pass } = connect(t);
      for (let i = 0; i < 10; i++) {
        times(atOnce, () => client.debit("ann", "1"));
        await pass();
        for (const request of sent) request.onOvertaken();
      }
      assert.equal(sent.length, requests);
    });
  }
});

test("a backlog pauses for a busy member", async (t) => {
  const { client, sent, pass, answerAfter } = connect(t);
  times(1000, () => client.debit("ann", "1"));
  await answerAfter(1, 429, "busy");
  await pass(249);
  assert.equal(sent.length, 0);
  await pass(1);
  assert.deepEqual(sizes(sent), [256, 256]);
});

test("a shed call is not done only if no try was sent", async (t) => {
  const { client, pass, answerAfter } = connect(t);
  const calls = times(1100, () => client.debit("ann", "1"));
  await answerAfter(1, 504, "outcome_unknown");
  await pass(100);
  await pass(30_000);
  const names = (await Promise.all(calls)).map(({ name }) => name);
  assert.deepEqual(names, [...Array(1024).fill("UnknownOutcomeError"), ...Array(76).fill("UnavailableError")]);
  assert.doesNotMatch((await calls.at(-1)).stack, /\n +at /);
  assert.match(new Error().stack, /\n +at /);
});

for (const [name, { calls, stallMs = 0, seconds, next }] of Object.entries({
  "a burst that fits keeps its order": { calls: 1700, seconds: 20, next: 1280 },
  "a stall changes no order": { calls: 500, stallMs: 20_000, seconds: 3, next: 192 },
  "no call is passed over before billLater would go on": { calls: 2500, seconds: 4, next: 256 },
  "the newest call goes first if the backlog does not fit": { calls: 2500, seconds: 5, next: 2499 },
})) {
  test(name, async (t) => {
    const { client, sent, pass, answerAfter } = connect(t);
    times(calls, (i) => client.getAccount(`a${i}`));
    await pass(stallMs);
    for (let i = 0; i < seconds; i++) await answerAfter(1000);
    assert.deepEqual([sent.length, sent[0].items[0].path], [64, `/v1/accounts/a${next}`]);
  });
}

for (const [method, options, failures] of [["debit", {}, 600], ["createCharge", {}, 0], ["createHold", { billLater: "5", chargesDir: "none" }, 0]]) {
  test(`once calls time out in the queue, ${failures} of 1,000 new calls of ${method} fail at once`, async (t) => {
    const { client, pass, answerAfter } = connect(t, { timeoutMs: 2500, ...options });
    const call = () => client[method]("ann", "1");
    for (let i = 0; i < 3; i++) {
      times(1600, call);
      await answerAfter(1000);
    }
    const names = [];
    times(1000, () => call().catch(({ name }) => names.push(name)));
    await pass();
    assert.ok(Math.abs(names.length - failures) <= failures / 100, `${names.length} failed`);
    assert.ok(names.every((name) => name === "UnavailableError"));
  });
}

test("finishing overtakes all but its own hold", async (t) => {
  const { client, sent, pass, answerAfter } = connect(t);
  times(513, (i) => client.createHold("ann", "1", { id: `job/${i}` }));
  for (const hold of ["old", "job/512"]) {
    void [client.captureHold(hold), client.voidHold(hold), client.extendHold(hold), client.createCharge("ann", "1", { hold })];
  }
  await pass();
  assert.deepEqual(sizes(sent), [256, 256, 1, 1, 1, 1]);
  await answerAfter(1);
  assert.deepEqual(sizes(sent), [1]);
  await answerAfter(1);
  assert.deepEqual(sizes(sent), [1, 1, 1, 1]);
});

test("new work gets one request while charges pile up", async (t) => {
  const { client, sent, pass } = connect(t);
  times(1100, () => client.createCharge("ann", "1"));
  times(1100, () => client.createHold("ann", "1"));
  await pass();
  assert.deepEqual(sent.map(({ items }) => items[0].path), ["/v1/charges", "/v1/charges", "/v1/holds"]);
});

test("a busy member begins an outage only after 5 seconds, and the charge then replaces the hold", async (t) => {
  const { client, sent, pass, answerAfter } = connect(t, { billLater: "5", chargesDir: "none" });
  let hasBegun = false;
  const job = client.hold("ann", "1", (hold) => ((hasBegun = true), hold.charge("1")));
  for (let i = 0; i < 49; i++) await answerAfter(100, 429, "busy");
  assert.equal(hasBegun, false);
  await answerAfter(100, 429, "busy");
  assert.ok((await job).pending);
  await pass(1000);
  assert.deepEqual(sent.map(({ items }) => items[0].path), ["/v1/charges"]);
  await answerAfter(1);
  assert.equal(client.chargeStats().pending, 0);
});
