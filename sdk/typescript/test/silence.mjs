// Calls leave a silent member as soon as another one can serve, and are not sent twice to a slow cluster.
import assert from "node:assert/strict";
import dns from "node:dns";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Ballast, UnknownOutcomeError } from "ballastdb";
import { Call } from "../dist/retry.js";
import { available, deadUrl, funded, proxy, until } from "./support.mjs";

const probe = "/v1/clock";
const count = ({ seen }, path) => seen.filter((one) => one.startsWith(path)).length;
const connect = (...members) => new Ballast({ url: members.map(({ url }) => url) });

test("all waiting calls pass silent members with a few probes", async (t) => {
  const [account, silent, alsoSilent, other] = [await funded(), await proxy(t, () => {}), await proxy(t, () => {}), await proxy(t)];
  const client = connect(silent, alsoSilent, other);
  await Promise.all([client.getAccount(account), ...Array.from({ length: 300 }, () => client.debit(account, "0.01"))]);
  assert.deepEqual([other.seen[0], await available(account)], [probe, "97.00"]);
  assert.ok(count(silent, probe) < 20, String(silent.seen));
});

test("a slow write is sent once", async (t) => {
  const slow = await proxy(t, (x) => (x.path === probe ? x.outgoing.end("{}") : until(() => count(slow, probe) >= 2).then(x.pass)));
  const other = await proxy(t, (x) => until(() => count(slow, probe) >= count(other, probe)).then(x.pass));
  await connect(slow, other).debit(await funded(), "1.00");
  assert.deepEqual([count(slow, "/v1/debits"), count(other, "/v1/debits")], [1, 0]);
});

test("a call stays unless another member can serve", async (t) => {
  for (const answer of [(x) => x.problem(503, "unavailable"), (x) => x.problem(401, "unauthenticated"), (x) => x.outgoing.end("<html>")]) {
    const other = await proxy(t, answer);
    const paused = await proxy(t, (x) => until(() => other.seen.length >= 2).then(x.pass));
    await connect(paused, other).debit(await funded(), "1.00");
    assert.deepEqual([count(paused, "/v1/debits"), count(other, "/v1/debits")], [1, 0]);
  }
});

test("a busy member is not silent", async (t) => {
  const mayAnswer = () => count(busy, probe) >= 2 || count(other, "/v1/debits") > 0;
  const busy = await proxy(t, (x) => (x.path === probe ? x.problem(429, "busy") : until(mayAnswer).then(x.pass)));
  const other = await proxy(t, (x) => until(() => count(busy, probe) >= count(other, probe)).then(x.pass));
  await connect(busy, other).debit(await funded(), "1.00");
  assert.deepEqual([count(busy, "/v1/debits"), count(other, "/v1/debits")], [1, 0]);
});

test("a call pauses from its second abandonment on", async () => {
  const turns = [];
  let turn = 0;
  const send = async () => {
    setImmediate(() => turn++);
    return turns.push(turn) < 3 ? { error: new Error("silent"), sent: true, abandoned: true } : { status: 200 };
  };
  await new Call({ lookupMs: () => 0 }, 60_000).run(send);
  assert.deepEqual(turns.map(Boolean), [false, false, true]); // only a pause lets the event loop turn
});

test("a distant member gets no probes", async (t) => {
  const [account, distant] = [await funded(), await proxy(t, (x) => sleep(250).then(x.pass))];
  const client = connect(distant, { url: await deadUrl() });
  let overdueSeconds = 0;
  for (let i = 0; i < 6; i++) {
    const begun = performance.now();
    await client.debit(account, "1.00");
    overdueSeconds += Math.floor((performance.now() - begun) / 1000);
  }
  // The first call cannot know the distance. A later one is overdue after a second, if the machine stalls.
  assert.ok(count(distant, probe) <= 2 + 2 * overdueSeconds, String(distant.seen));
});

test("an abandoned try is in doubt", async (t) => {
  const other = await proxy(t, (x) => (x.path === probe ? x.pass() : x.problem(403, "permission_denied")));
  await assert.rejects(connect(await proxy(t, () => {}), other).debit("a", "1"), UnknownOutcomeError);
  assert.equal(other.seen[0], probe);
});

test("a try that is abandoned shortly before the deadline does not end its call", async (t) => {
  const now = performance.now.bind(performance);
  let skippedMs = 0;
  t.mock.method(performance, "now", () => now() + skippedMs);
  const other = await proxy(t, (x) => {
    skippedMs = deadline - now() - 1000; // too late for an ordinary retry
    return x.path === probe ? x.outgoing.end("{}") : x.pass();
  });
  const [account, client] = [await funded(), connect(await proxy(t, () => {}), other)];
  const deadline = now() + 30_000;
  await client.debit(account, "1.00").catch(() => {});
  assert.equal(count(other, "/v1/debits"), 1);
});

test("the feed leaves a silent member", async (t) => {
  const part = (sequence, ...entries) => `${JSON.stringify({ entries, sequence, newest_sequence: sequence, link: "7" })}\n`;
  const silent = await proxy(t, (x) => x.path === probe || x.outgoing.write(part(1).repeat(20) + part(2, {})));
  const sequences = [];
  const other = await proxy(t, (x) => until(() => sequences.includes(2)).then(() => x.outgoing.end(x.path === probe ? "{}" : part(3, {}))));
  for await (const { sequence } of connect(silent, other).watch()) if (sequences.push(sequence) && sequence === 3) break;
  assert.deepEqual(sequences, [1, 2, 3]); // the other heartbeats are the library's own
  assert.deepEqual([other.seen[0], other.seen.at(-1)], [probe, "/v1/feed?heartbeat=250ms&after_sequence=2&after_link=7"]);
});

test("a try outlasts the slow lookup of a name", async (t) => {
  const [account, first, second] = [await funded(), await proxy(t, (x) => x.outgoing.end("{}")), await proxy(t, () => {})];
  t.mock.method(dns, "lookup", (_name, _options, done) => setTimeout(done, 1200, null, [{ address: "127.0.0.1", family: 4 }]));
  const url = [first, second].map((member) => member.url.replace("127.0.0.1", "localhost"));
  await new Ballast({ url, timeoutMs: 4000 }).getAccount(account);
  assert.deepEqual([count(first, "/v1/accounts"), count(second, "/v1/accounts")], [1, 0]);
});

test("with a single URL, the second try outlasts the slow lookup of its name", async (t) => {
  const { url } = await proxy(t, (x) => x.outgoing.end("{}"));
  const now = performance.now.bind(performance);
  const start = now();
  t.mock.method(performance, "now", () => start + (now() - start) / 100); // the deadline stays far away
  const slowly = (_name, _options, done) => setTimeout(done, 2200, null, [{ address: "127.0.0.1", family: 4 }]);
  const { fetch } = globalThis; // a probe would have its own lookup
  t.mock.method(globalThis, "fetch", (to, init) => (init.headers["Ballast-Probe"] ? Promise.reject(new Error("no probes")) : fetch(to, init)));
  const { mock } = t.mock.method(dns, "lookup", slowly);
  await new Ballast({ url: url.replace("127.0.0.1", "localhost"), timeoutMs: 4000 }).getClock();
  assert.ok(mock.callCount() <= 2, `${mock.callCount()} lookups`);
});
