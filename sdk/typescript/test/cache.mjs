// What the library owes to the fetch of Next.js. tests/sdk runs the real Next.js in the slow tier.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { available, ballast, funded } from "./support.mjs";

test("the end of prerendering reaches its own page, and no other caller", async (t) => {
  const [account, page, { fetch }] = [await funded(), new AsyncLocalStorage(), globalThis];
  const signal = Object.assign(new Error("Dynamic server usage"), { digest: "DYNAMIC_SERVER_USAGE" });
  t.mock.method(globalThis, "fetch", (url, init) => (page.getStore() && init.cache === "no-store" ? Promise.reject(signal) : fetch(url, init)));
  const isRefused = (call) => assert.rejects(page.run("static", call), (error) => error === signal);
  await isRefused(() => ballast.getAccount(account));
  await Promise.all([isRefused(() => ballast.debit(account, "1.00")), ballast.debit(account, "2.00")]);
  assert.equal(await available(account), "98.00");
});
