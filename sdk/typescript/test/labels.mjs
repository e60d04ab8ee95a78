// Labels, and selecting accounts by them.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Ballast, LabelMismatchError } from "ballastdb";
import { ballast, funded, proxy } from "./support.mjs";

test("labels are set, removed and required", async () => {
  await ballast.createAccount("labelled", { parent: await funded(), labels: { trial: "yes", amount: "large" } });
  const { sequence } = await ballast.setLabels("labelled", { labels: { plan: "pro" }, remove: ["trial"] });
  assert.deepEqual((await ballast.getAccount("labelled")).labels, { amount: "large", plan: "pro" });
  assert.deepEqual((await ballast.getEntry(sequence)).label_keys, { set: ["plan"], removed: ["trial"] });
  await assert.rejects(ballast.debit("labelled", "1.00", { if_labels: { plan: "free" } }), LabelMismatchError);
  await ballast.submitGroup([{ set_labels: { account: "labelled", labels: { labels: "few" }, if_labels: { plan: "pro" } } }]);
  assert.equal((await ballast.getAccount("labelled")).labels.labels, "few");
});

test("one selection lists, counts and reports", async () => {
  const labels = { team: "Müller & Söhne=+" };
  for (const spent of ["1", "2"]) {
    await ballast.createAccount(`team-${spent}`, { ledger: "usd", floor: "-5", labels: { ...labels, seat: spent } });
    await ballast.debit(`team-${spent}`, spent);
  }
  assert.deepEqual((await ballast.listAccounts({ labels, page_size: 1 }).toArray()).map(({ id }) => id), ["team-1", "team-2"]);
  assert.equal(await ballast.countAccounts({ labels: { ...labels, seat: "1" } }), 1);
  assert.equal(await ballast.countAccounts({ search: "& SÖ", status: "in-debt", labels: undefined }), 2);
  assert.equal(await ballast.countAccounts({ labels, expires_before: new Date("2200-01-01") }), 0);
  assert.deepEqual((await ballast.getReport("usd", { labels, top: 1 })).accounts.map(({ account }) => account), ["team-2"]);
});

test("labels that JSON or a URL would lose are not sent", async (t) => {
  const { url, seen } = await proxy(t);
  const client = new Ballast({ url });
  const keepsSecret = (error) => error instanceof TypeError && !error.message.includes("secret");
  for (const labels of [{ plan: undefined }, { plan: null }, { "name=secret": "x" }, new Map([["name", "secret"]]), "name=secret"]) {
    await assert.rejects(client.debit("alice", "1.00", { if_labels: labels }), keepsSecret);
    await assert.rejects(client.submitGroup([{ set_labels: { account: "alice", labels } }]), keepsSecret);
    await assert.rejects(client.countAccounts({ labels }), keepsSecret);
  }
  await assert.rejects(client.listAccounts({ labels: {} }).toArray(), /every account/);
  assert.deepEqual(seen, []);
});
