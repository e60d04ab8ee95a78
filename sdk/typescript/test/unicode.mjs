// Half of a character is refused in ids and names, and replaced in free text.
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { Ballast } from "ballastdb";
import { ballast, funded, newDir, proxy } from "./support.mjs";

const broken = "ann\ud83d";

test("broken Unicode in an id or a name is refused before anything is sent", async (t) => {
  const [{ url, seen }, chargesDir] = [await proxy(t), newDir(t)];
  const client = new Ballast({ url, chargesDir });
  for (const call of [
    () => client.credit(broken, "1.00"),
    () => client.credit("ann", "1.00", { id: broken }),
    () => client.getAccount(broken),
    () => client.listAccounts({ prefix: broken }).toArray(),
    () => client.watch({ accounts: ["ann", broken] }).next(),
    () => client.submitGroup([{ debit: { account: broken, amount: "1.00" } }]),
    () => client.createAccount("ann", { ledger: "usd", labels: { [broken]: "pro" } }),
    () => client.charge(broken, "1.00"),
    () => client.charge("ann", "1.00", { hold: broken }),
    () => client.hold(broken, "1.00", assert.fail),
  ]) {
    await assert.rejects(call, { name: "TypeError", message: /half of a character/ }, String(call));
  }
  assert.deepEqual([seen, readdirSync(chargesDir)], [[], []]);
});

test("broken Unicode in a reference loses no charge", async () => {
  const account = await funded("Zoë 💶 \ufffd");
  await ballast.hold(account, "1.00", (hold) => hold.charge("0.40"), { id: "Zoë 💶", reference: broken });
  const [entry] = await ballast.getStatement(account, { reference: broken }).toArray();
  assert.deepEqual([entry.amount, entry.reference], ["0.40", "ann\ufffd"]);
  assert.equal((await ballast.getHold("Zoë 💶")).state, "captured");
});
