// A hold that got no answer, and whose id only the library knows, does not keep the customer's money.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Ballast, UnknownHoldError, UnknownOutcomeError } from "ballastdb";
import { available, ballast, funded, proxy, until } from "./support.mjs";

/** Returns a client that bills later, and whose holds do not reach the cluster until `recover`. */
async function withDelayedHolds(t) {
  let isAway = true;
  const { url } = await proxy(t, (x) => (isAway && x.path === "/v1/holds" ? x.problem(504, "outcome_unknown") : x.pass()));
  return { client: new Ballast({ url, timeoutMs: 2000, billLater: "1.00" }), recover: () => (isAway = false) };
}

const sendLateCopy = (account, id) => ballast.createHold(account, "1.00", { id, timeout: "1m" });

test("a meter that fails to open holds nothing", async (t) => {
  const account = await funded();
  const { url } = await proxy(t, (x) => (x.number === 2 ? x.dropAnswer() : x.number === 3 ? x.problem(401, "unauthenticated") : x.pass()));
  const client = new Ballast({ url });
  const error = await client.meter(account, "1.00").catch((thrown) => thrown);
  assert.ok(error instanceof UnknownOutcomeError);
  await client.close();
  assert.equal((await ballast.getHold(error.id)).state, "voided");
});

test("a void that overtakes its hold is repeated", async (t) => {
  const [account, { client, recover }] = [await funded(), await withDelayedHolds(t)];
  const id = await client.hold(account, "1.00", async (hold) => {
    await assert.rejects(hold.void(), UnknownHoldError);
    recover();
    return hold.id;
  });
  await until(async () => (await ballast.getOperation(id)).known);
  await client.close();
  await sendLateCopy(account, id);
  assert.equal(await available(account), "100.00");
});

test("an unanswered hold with the caller's id stays", async (t) => {
  const [account, { client, recover }] = [await funded(), await withDelayedHolds(t)];
  await client.hold(account, "1.00", recover, { id: account });
  await client.close();
  await sendLateCopy(account, account);
  assert.equal(await available(account), "99.00");
});
