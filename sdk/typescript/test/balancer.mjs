// With one URL, a call is sent again early only if the cluster says that a member is silent.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Ballast } from "ballastdb";
import { BalancerWatchdog } from "../dist/balancer.js";
import { Members } from "../dist/members.js";
import { Latency } from "../dist/watchdog.js";
import { funded, proxy, until } from "./support.mjs";

const saySilent = (outgoing, count) => outgoing.writeHead(200, { "Ballast-Silent-Members": count }).end("{}");

/** Returns a client whose tries do not time out, so that only a probe can end them, and a list of these tries. */
function connect(t, { url }) {
  const [tries, { send }] = [[], Members.prototype];
  t.mock.method(Members.prototype, "send", async function (request, options, ...rest) {
    if (this.current !== url) return send.call(this, request, options, ...rest);
    const begun = performance.now();
    const reply = await send.call(this, request, { ...options, waitMs: 60_000 }, ...rest);
    tries.push({ ...reply, tookMs: performance.now() - begun });
    return reply;
  });
  return { client: new Ballast({ url, timeoutMs: 60_000 }), tries };
}

test("with one URL, a stuck request is resent although a probe is stuck too", async (t) => {
  let probes = 0;
  const balancer = await proxy(t, (x) => x.number > 1 && x.pass(), (outgoing) => ++probes > 1 && saySilent(outgoing, 1));
  const { client, tries } = connect(t, balancer);
  assert.equal((await client.debit(await funded(), "1.00")).available, "99.00");
  assert.ok(tries[0].abandoned);
});

for (const [silent, resends] of [[0, 0], [1, 4]]) {
  test(`with one URL and ${silent} silent members, a slow call is resent ${resends} times`, async (t) => {
    let lateProbes = 0;
    const probe = (outgoing) => {
      if (tries.length >= resends) lateProbes++;
      saySilent(outgoing, silent);
    };
    const { client, tries } = connect(t, await proxy(t, (x) => until(() => lateProbes >= 3).then(x.pass), probe));
    await client.debit(await funded(), "1.00");
    assert.equal(tries.length, resends + 1);
    assert.ok(tries.slice(0, -1).every(({ tookMs }, i) => tookMs >= 150 * 2 ** i), JSON.stringify(tries));
  });
}

test("with one URL, stuck requests block no others", async (t) => {
  const [account, stuck, calls] = [await funded(), [], []];
  const { client } = connect(t, await proxy(t, (x) => (x.number > 3 ? x.pass() : stuck.push(x)), (outgoing) => saySilent(outgoing, 0)));
  while (calls.length < 3) {
    calls.push(client.debit(account, "1.00"));
    await until(() => stuck.length === calls.length);
  }
  assert.equal((await client.debit(account, "1.00")).available, "99.00");
  await Promise.all([...stuck.map((x) => x.pass()), ...calls]);
});

test("with one URL, at most two probes wait for a name server", async () => {
  let [probes, heldBack] = [0, 0];
  const balancer = { countSilent: () => new Promise(() => probes++), needsLookup: () => ++heldBack > 0 };
  await new BalancerWatchdog(balancer, new Latency(80)).wait(until(() => probes + heldBack > 4), new AbortController(), {});
  assert.equal(probes, 2);
});

test("with one URL, a slow lease of top-ups is not resent", async (t) => {
  let probes = 0;
  const slow = (x) => until(() => probes >= 3).then(() => x.outgoing.end('{"top_ups":[]}'));
  const { client, tries } = connect(t, await proxy(t, slow, (outgoing) => ++probes && saySilent(outgoing, 1)));
  await client.leaseTopUps({ priced: true });
  assert.equal(tries.length, 1);
});
