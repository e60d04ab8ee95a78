import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Product } from "../demo/product.ts";
import { saveCard, signUp } from "../src/customers.ts";
import type { History, Overview } from "../src/overview.ts";

/** Waits for Ballast's workers, which run beside the test. */
export async function until(condition: () => boolean | Promise<boolean>) {
  const deadline = Date.now() + 60_000;
  while (!(await condition())) {
    assert.ok(Date.now() < deadline, `It did not happen within a minute: ${String(condition)}`);
    await sleep(20);
  }
}

/** Signs a customer up, and returns what her page and her programs can do. */
export async function newCustomer({ url, services, payments, linkFor }: Product, id: string, card = "visa-4242") {
  await signUp(services.ballast, id, `${id}@example.com`);
  await saveCard(services.ballast, id, card);
  const link = url + linkFor(id);
  const Cookie = (await fetch(link, { redirect: "manual" })).headers.get("Set-Cookie")!.split(";")[0]!;

  async function call<T = { error?: string }>(method: string, path: string, body?: object, headers: object = { Cookie }) {
    const response = await fetch(url + path, { method, headers: { ...headers, "Content-Type": "application/json" }, body: JSON.stringify(body) });
    return { status: response.status, body: (await response.json()) as T };
  }

  const overview = async () => (await call<Overview>("GET", "/billing/overview?timezone=UTC")).body;
  return {
    link,
    call,
    overview,
    balance: async () => (await overview()).balance,
    async history() {
      const rows: History["rows"] = [];
      let page = "";
      do {
        const { body } = await call<History>("GET", `/billing/history?${new URLSearchParams({ timezone: "UTC", page }).toString()}`);
        rows.push(...body.rows);
        page = body.next;
      } while (page);
      return rows;
    },
    /** What her card has paid for packs and plans, oldest first. */
    paid: () => [...payments].filter(([key, { status }]) => key.startsWith(`${id}/`) && status === "succeeded").map(([, payment]) => payment),
    newKey: async (budget = "1000", name = "Production") =>
      (await call<{ secret: string }>("POST", "/billing/keys", { name, budget, order: randomUUID() })).body.secret,
    run: (secret: string, name: string, prompt = "e-bikes") =>
      call<{ answer?: string; credits?: string; error?: string }>("POST", "/v1/runs", { name, prompt }, { Authorization: `Bearer ${secret}` }),
  };
}
