import assert from "node:assert/strict";
import { test } from "node:test";
import { ballast, funded } from "./support.mjs";

test("a customer's history has a row for each run", async () => {
  const account = await funded();
  for (const reference of ["run-2", "run-1", "run-2"]) await ballast.debit(account, "1.00", { reference });
  const rows = await ballast.listHistory(account, { timezone: "Europe/Berlin", page_size: 1 }).toArray();
  assert.deepEqual(rows.map(({ kind }) => kind), ["charge", "charge", "purchase"]);
  assert.deepEqual([rows[0].reference, rows[0].count, rows[0].amount], ["run-2", 2, "-2.00"]);
  const entries = await ballast.getStatement(account).toArray();
  assert.deepEqual(new Set(entries.map((entry) => entry.account)), new Set([account]));
});
