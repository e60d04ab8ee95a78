// What an application meets in its first hour: groups, missing accounts, advice, and a failover.
import assert from "node:assert/strict";
import { test } from "node:test";
import { NotFoundError, UnknownAccountError } from "ballastdb";
import { startCluster } from "ballastdb/testing";
import { ballast, funded } from "./support.mjs";

test("a group says whether it took effect before", async () => {
  const account = await funded();
  const send = () => ballast.submitGroup([{ debit: { account, amount: "1" } }, { debit: { account, amount: "2" } }], { id: account });
  assert.deepEqual([(await send()).replayed, (await send()).replayed], [false, true]);
});

test("an error says what to send instead", async () => {
  const [account, other] = [await funded(), await funded()];
  await assert.rejects(ballast.createGrant(account, "50", { expires_in: "6mo" }), /longest unit is the day/);
  await ballast.createGrant(account, "50", { expires_in: "183d" });
  await assert.rejects(ballast.transfer(account, other, "120"), /only with spend_grants/);
  await assert.rejects(ballast.transfer(account, other, "200", { spend_grants: true }), ({ message }) => !message.includes("spend_grants"));
});

test("every read of a missing account throws the same error", async () => {
  for (const read of ["getAccount", "getUsage", "getBudget", "getAllowance", "getRefusals", "getTopUpPolicy"]) {
    await assert.rejects(ballast[read]("nobody"), { constructor: UnknownAccountError, code: "unknown_account" }, read);
  }
  for (const list of ["getStatement", "getActivity", "listGrants", "listHolds", "listChildren"]) {
    await assert.rejects(ballast[list]("nobody").toArray(), UnknownAccountError, list);
  }
  await assert.rejects(ballast.getPastBalance("nobody", { sequence: 1 }), UnknownAccountError);
  await assert.rejects(ballast.getAllowance(await funded()), NotFoundError);
});

test("a test can kill the leader, and its calls go on", async (t) => {
  const { ballast, killLeader, stop } = await startCluster({ nodes: 3 });
  t.after(stop);
  await ballast.createLedger("usd", "USD", 2);
  const pid = await killLeader();
  assert.equal((await ballast.createAccount("alice", { ledger: "usd" })).sequence, 2);
  assert.throws(() => process.kill(pid, 0), { code: "ESRCH" });
});
