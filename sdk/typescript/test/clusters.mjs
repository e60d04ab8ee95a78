// A client stays in its cluster, and so do its charges.
import assert from "node:assert/strict";
import { readdirSync, readFileSync, utimesSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { test } from "node:test";
import { Ballast, PendingChargeError } from "ballastdb";
import { startCluster } from "ballastdb/testing";
import { available, cluster, funded, newDir, proxy, serve, until } from "./support.mjs";

/** Starts another cluster that has the account too. */
async function startOther(t, account) {
  const other = await startCluster();
  t.after(other.stop);
  await other.ballast.createLedger("usd", "USD", 2);
  await other.ballast.submitGroup([{ create_account: { account, ledger: "usd" } }, { credit: { account, amount: "100.00" } }]);
  return { ...other, posted: async () => (await other.ballast.getAccount(account)).posted };
}

/** Returns an address that leads to its `target`. Without a target, it turns requests away. */
async function startAddress(t, target) {
  const address = { target, pinProbes: 0 };
  address.url = await serve(t, (incoming, outgoing) => {
    const { method, headers, url } = incoming;
    if (headers["ballast-cluster"] === "?") address.pinProbes++;
    if (!address.target) return outgoing.writeHead(401, { "Content-Type": "application/problem+json" }).end('{"code":"unauthenticated","detail":""}');
    const upstream = request(address.target + url, { method, headers }, (answer) => answer.pipe(outgoing.writeHead(answer.statusCode, answer.headers)));
    incoming.pipe(upstream.on("error", () => outgoing.destroy()));
  });
  return address;
}

function warnings(t) {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  return (words) => mock.calls.filter((call) => call.arguments[0].includes(words)).length;
}

test("a client does not leave a cluster that still serves", async (t) => {
  const [count, account] = [warnings(t), await funded()];
  const [other, address] = [await startOther(t, account), await startAddress(t, cluster.url)];
  const client = new Ballast({ url: address.url, timeoutMs: 3000 });
  await until(() => client.getAccount(account).catch(() => {}));
  address.target = other.url;
  while (address.pinProbes < 3) await assert.rejects(client.debit(account, "1.00"), /belongs to another cluster/);
  assert.deepEqual([await other.posted(), count("belongs to another cluster"), count("is gone")], ["100.00", 1, 0]);
});

test("a client follows a new cluster at its address, but its unfinished work does not", async (t) => {
  const [count, account, lost] = [warnings(t), await funded(), []];
  const old = await startOther(t, account);
  const address = await startAddress(t, old.url);
  const client = new Ballast({ url: address.url, onUncharged: ({ request }) => lost.push(request) });
  const error = await client.hold(account, "5.00", async (hold) => {
    await old.stop();
    address.target = cluster.url;
    await client.debit(account, "1.00");
    return hold.charge("4.00").catch((thrown) => thrown);
  });
  assert.ok(error instanceof PendingChargeError);
  assert.match(error.message, /Its cluster is gone, so the client sends it no more/);
  await client.close();
  assert.deepEqual([await available(account), lost, count("is gone, and another")], ["99.00", [error.request], 1]);
  await client.repeatCharge(error.request);
  assert.equal(await available(account), "95.00");
});

test("a pending charge's file is sent only to its own cluster, at any address", async (t) => {
  const [count, account, chargesDir] = [warnings(t), await funded(), newDir(t)];
  const [other, address] = [await startOther(t, account), await startAddress(t)];
  const files = () => readdirSync(chargesDir).map((name) => join(chargesDir, name));
  for (const [target, cost] of [[cluster.url, "1.00"], [other.url, "2.00"]]) {
    const client = new Ballast({ url: address.url, chargesDir });
    address.target = target;
    await client.getClock();
    address.target = undefined;
    assert.ok((await client.charge(account, cost, { id: account })).pending);
    await client.close();
  }
  assert.equal(files().length, 2);
  for (const file of files()) utimesSync(file, 0, 0);

  await new Ballast({ url: cluster.url, chargesDir }).close();
  assert.deepEqual([await available(account), files().length, count("repeatCharge")], ["99.00", 1, 1]);

  // A client that is turned away has to go by the addresses, until it hears from its cluster.
  const undecided = new Ballast({ url: address.url, chargesDir });
  await until(() => undecided.chargeStats().pending === 1);
  address.target = cluster.url;
  await undecided.close();
  assert.deepEqual([await available(account), files().length, count("repeatCharge")], ["99.00", 1, 2]);

  await other.ballast.repeatCharge(readFileSync(files()[0], "utf8"));
  assert.equal(await other.posted(), "98.00");
});

test("a file that was written before the first answer gets the cluster's id", async (t) => {
  warnings(t);
  const headers = { "Content-Type": "application/problem+json", "Ballast-Cluster": "c1.0" };
  const { url } = await proxy(t, (x) => x.outgoing.writeHead(401, headers).end('{"code":"unauthenticated","detail":""}'));
  const chargesDir = newDir(t);
  const client = new Ballast({ url, chargesDir });
  assert.ok((await client.charge("ann", "1.00")).pending);
  await client.close();
  const origins = readdirSync(chargesDir).map((name) => JSON.parse(readFileSync(join(chargesDir, name), "utf8")).origin);
  assert.deepEqual(origins, [{ urls: ["cluster:c1", url] }]);
});

test("a new client does not take another cluster's file for its own charge with the same id", async (t) => {
  warnings(t);
  let isOther = true;
  const headers = { "Content-Type": "application/problem+json", "Ballast-Cluster": "c1.0" };
  const { url } = await proxy(t, (x) => (isOther ? x.outgoing.writeHead(401, headers).end('{"code":"unauthenticated","detail":""}') : x.pass()));
  const [account, chargesDir] = [await funded(), newDir(t)];
  for (const cost of ["1.00", "2.00"]) {
    const client = new Ballast({ url, chargesDir });
    await client.charge(account, cost, { id: account });
    await client.close();
    isOther = false;
  }
  const left = readdirSync(chargesDir).map((name) => JSON.parse(readFileSync(join(chargesDir, name), "utf8")).amount);
  assert.deepEqual([await available(account), left], ["98.00", ["1.00"]]);
});
