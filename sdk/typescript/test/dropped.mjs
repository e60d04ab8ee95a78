import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Ballast } from "ballastdb";
import { available, funded, proxy, until } from "./support.mjs";

test("a dropped client sends its pending charges, and is then freed", async (t) => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc");
  const account = await funded();
  const chargesDir = await mkdtemp(join(tmpdir(), "ballast-"));
  t.after(() => rm(chargesDir, { recursive: true }));
  let isDown = true;
  const { url } = await proxy(t, (exchange) => (isDown ? exchange.problem(503, "unavailable") : exchange.pass()));
  const chargeAndDrop = async () => {
    const client = new Ballast({ url, chargesDir, timeoutMs: 2000 });
    assert.ok((await client.charge(account, "1.00")).pending);
    return new WeakRef(client);
  };
  const reference = await chargeAndDrop();
  collect();
  isDown = false;
  await until(async () => (await available(account)) === "99.00");
  await until(() => {
    collect();
    return !reference.deref();
  });
});
