import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";
import * as library from "ballastdb";
import { startCluster } from "ballastdb/testing";
import { available, ballast, cluster, funded, proxy } from "./support.mjs";

const { Ballast, ConflictError, InsufficientFundsError, InvalidRequestError, NotFoundError, RefusedError, UnknownAccountError } = library;

test("every route that the member serves has a method, and every refusal a class", async () => {
  const { paths, components } = await (await fetch(`${cluster.url}/v1/openapi.json`)).json();
  const names = Object.values(paths).flatMap((methods) => Object.values(methods).map((route) => route.operationId));
  assert.deepEqual(names.filter((name) => typeof ballast[name] !== "function"), ["submitBatch"]);
  const className = (code) => `_${code.replace("overflow", "balance_overflow")}_error`.replace(/_(.)/g, (_, c) => c.toUpperCase());
  const codes = components.schemas.Result.properties.code.enum;
  assert.deepEqual(codes.filter((code) => !(library[className(code)]?.prototype instanceof RefusedError)), ["applied", "invalid"]);
});

test("require and import give the same classes, and need no other package", () => {
  assert.equal(createRequire(import.meta.url)("ballastdb").InsufficientFundsError, InsufficientFundsError);
  assert.equal(JSON.parse(readFileSync(new URL("../package.json", import.meta.url))).dependencies, undefined);
});

test("a change gets a UUIDv7 with the present time", async () => {
  const before = Date.now();
  const { operation, available } = await ballast.debit(await funded(), "0.01");
  assert.equal(available, "99.99");
  assert.match(operation, /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  const time = parseInt(operation.replace("-", "").slice(0, 12), 16);
  assert.ok(time >= before && time <= Date.now());
});

test("an id names the same change alone and in a batch", async () => {
  const account = await funded();
  const id = 'Rechnung "ü"/請求書 💶?#%2F';
  await ballast.createHold(account, "5.00", { id });
  const [again] = await Promise.all([ballast.createHold(account, "5.00", { id }), ballast.createHold(account, "1.00")]);
  assert.deepEqual([again.operation, again.replayed], [id, true]);
  assert.equal((await ballast.getHold(id)).amount, "5.00");
  await Promise.all([ballast.captureHold(id, { amount: "2.00" }), assert.rejects(ballast.captureHold("none"), library.UnknownHoldError)]);
  assert.equal(await available(account), "97.00");
  assert.equal((await ballast.refund(id, { amount: "0.50" })).available, "97.50");
  assert.equal((await ballast.refund(id)).amount, "1.50");
  await assert.rejects(ballast.debit(account, "1.00", { id }), ConflictError);
});

test("a refusal has its type, what was asked and what is available", async () => {
  const account = await funded();
  const error = await ballast.debit(account, "100.01", { id: "too-much" }).catch((error) => error);
  assert.ok(error instanceof InsufficientFundsError);
  assert.match(error.stack, /^InsufficientFundsError: Refused: .* retry_refused/);
  const details = { code: "insufficient_funds", status: 422, id: "too-much", account, asked: "100.01", available: "100.00", attempt: 1 };
  assert.deepEqual({ ...error }, details);

  await assert.rejects(ballast.getAccount("nobody"), UnknownAccountError);
  await assert.rejects(ballast.getEntry(1e9), NotFoundError);
  await assert.rejects(ballast.debit(account, "0.001"), (error) => error instanceof InvalidRequestError && error.field === "amount");
  const group = [{ credit: { account, amount: "1" } }, { debit: { account, amount: "500" } }];
  await assert.rejects(ballast.submitGroup(group), { name: "InsufficientFundsError", field: "operations[1]" });
});

test("retry_refused makes one new attempt for each call", async () => {
  const account = await funded();
  const pay = (options) => ballast.debit(account, "150.00", { id: "invoice", ...options });
  for (const attempt of [1, 2, 3]) await assert.rejects(pay({ retry_refused: true }), { attempt });
  await ballast.credit(account, "50.00");
  await assert.rejects(pay(), { attempt: 3 });
  const [paid] = await Promise.all([pay({ retry_refused: true }), assert.rejects(ballast.debit(account, "999"))]);
  assert.deepEqual([paid.attempt, paid.available], [4, "0.00"]);
  assert.equal((await pay({ retry_refused: true })).replayed, true);
});

test("a slip that could move another amount is not sent", async (t) => {
  const { url, seen } = await proxy(t);
  const client = new Ballast({ url });
  for (const slip of [
    () => client.debit("a", 5),
    () => client.debit("a", 5n),
    () => client.debit("a", "5", { id: "" }),
    () => client.debit("a", "5", { id: null }),
    () => client.debit("a", "5", { id: "17 " }),
    () => client.debit("a", "5", { id: "\ud800" }),
    () => client.debit("a", "5", { id: "ü".repeat(128) }),
    () => client.voidHold("x".repeat(30_000)),
    () => client.getAccounts(Array(300).fill("x".repeat(50))),
    () => client.hold("a", "1", () => {}, { in_parts: true }),
    () => client.debit("a", "5", "invoice-17"),
    () => client.debit("a", "5", { if_version: NaN }),
    () => client.captureHold("h", "0.40"),
    () => client.captureHold("h", 0.4),
    () => client.captureHold("h", { amount: undefined }),
    () => client.captureHold(undefined),
    () => client.reverse(7, { amount: NaN }),
    () => client.submitGroup([{ capture_hold: { hold: "h", amount: undefined } }]),
    () => client.setLimits("a", { floor: -0.5 }),
    () => client.createGrant("a", "5", { expires_at: new Date("soon") }),
    () => client.watch({ accounts: [] }).next(),
    () => client.hold("a", "1", () => {}, { timeout: 60 }),
    () => client.hold("a", "1", { timeout: "1m" }),
  ]) {
    await assert.rejects(slip, TypeError, String(slip));
  }
  assert.deepEqual(seen, []);
  for (const options of [url, { url: "localhost:7431" }, { url: [] }, { timeoutMs: 0 }, { timeout: 5 }, { token: "a\nb" }]) {
    assert.throws(() => new Ballast(options), TypeError);
  }
});

test("a search and refusals have all their pages", async () => {
  const account = await funded();
  const reference = `stream-${account}`;
  const amounts = [...Array(3).fill("0.01"), ...Array(21).fill("100000.00")];
  await Promise.allSettled(amounts.map((amount) => ballast.debit(account, amount, { reference })));
  const { entries, refusals, incomplete } = await ballast.find(reference, { page_size: 2 });
  assert.deepEqual([entries.length, refusals.length, incomplete], [3, 21, false]);
  assert.equal((await ballast.getRefusals(account)).length, 20);
  assert.equal((await ballast.listRefusals(account, { page_size: 8 }).toArray()).length, 21);
});

test("a merge keeps terms, and a read can be sent back", async () => {
  const account = await funded();
  await ballast.setAllowance(account, { amount: "5.00", every: "month", free: true });
  await ballast.setAllowance(account, { amount: "8.00", merge: true, keep_off: true });
  const { allowance } = await ballast.getAllowance(account);
  assert.deepEqual([allowance.amount, allowance.free], ["8.00", true]);
  assert.equal((await ballast.setAllowance(account, allowance)).effect.unchanged, true);
});

test("lists fetch their pages, in both directions", async () => {
  const account = await funded("paged-0");
  await Promise.all([1, 2, 3, 4].map((n) => funded(`paged-${n}`)));
  const accounts = ballast.listAccounts({ prefix: "paged-", page_size: 2 });
  assert.deepEqual((await accounts.toArray()).map(({ id }) => id), [0, 1, 2, 3, 4].map((n) => `paged-${n}`));
  assert.equal((await accounts.toArray(3)).length, 3);
  const page = await accounts.firstPage();
  assert.deepEqual((await accounts.pages().next()).value.accounts, page.accounts);
  assert.equal((await ballast.listAccounts({ prefix: "paged-", page_token: page.next_page_token }).toArray()).length, 3);

  for (const amount of ["1.00", "2.00", "3.00"]) await ballast.debit(account, amount);
  const amounts = async (options) => (await ballast.getStatement(account, { page_size: 2, ...options }).toArray()).map((e) => e.amount);
  assert.deepEqual(await amounts(), ["3.00", "2.00", "1.00", "100.00", "0.00"]);
  assert.deepEqual(await amounts({ forward: true }), ["0.00", "100.00", "1.00", "2.00", "3.00"]);
  assert.equal((await ballast.getActivity(account, { page_size: 2 }).toArray()).length, 5);
  assert.deepEqual((await ballast.getAccounts(["paged-1", "a+b"])).unknown, ["a+b"]);
});

test("the clock for tests ends a grant", async () => {
  const account = await funded();
  const expires_at = new Date(Date.parse((await ballast.getClock()).time) + 14 * 86_400_000);
  await ballast.createGrant(account, "5.00", { expires_at });
  assert.equal(await available(account), "105.00");
  await ballast.advanceClock({ by: "14d" });
  assert.equal(await available(account), "100.00");
  assert.equal((await ballast.getPastBalance(account, { time: new Date(expires_at - 1) })).posted, "105.00");
});

test("a grant can be an opening balance", async () => {
  const made = await ballast.createGrant(await funded(), "5.00", { price: "4.00", opening_balance: true });
  assert.equal((await ballast.getEntry(made.sequence)).opening_balance, true);
});

test("a pack is sold, used and disputed, and the cash is paid out", async () => {
  const account = await funded();
  const { operation: pack } = await ballast.createGrant(account, "100.00", { price: "8000", currency: "JPY" });
  await ballast.debit(account, "30.00");
  await assert.rejects(ballast.revokeGrant(pack, { amount: "70.01" }), library.ExceedsGrantError);
  assert.equal((await ballast.getGrant(pack)).deferred, "5600");
  assert.equal((await ballast.chargeback({ payment: pack, amount: "8000", currency: "JPY" })).posted, "70.00");
  await assert.rejects(ballast.payout(account), InvalidRequestError);
  assert.equal((await ballast.payout(account, { all: true })).amount, "70.00");
  const { currencies } = await ballast.getRevenue("usd", { accounts: [account] });
  assert.deepEqual(
    currencies.map(({ currency, sold, earned, returned }) => [currency, sold, earned, returned]),
    [["USD", "100.00", "30.00", "70.00"], ["JPY", "8000", "0", "8000"]],
  );
  assert.equal((await ballast.getReport("usd", { accounts: [account] })).accounts[0].sums.charged_back, "100.00");
});

test("an allowance pays for its code, and then the wallet does", async () => {
  const account = await funded();
  await ballast.setAllowance(account, { amount: "20.00", every: "month", name: "images", only: ["31"], alerts: [80] });
  const allowances = await ballast.listAllowances(account);
  assert.deepEqual(allowances.map(({ allowance, credit }) => [allowance.name, credit]), [["images", "20.00"]]);
  await assert.rejects(ballast.debit(account, "120.01", { code: 31 }), { next_allowance_at: allowances[0].renews_at });
  const { posted, available, restricted } = await ballast.debit(account, "15.00", { code: 31 });
  assert.deepEqual([posted, available, restricted], ["105.00", "100.00", "5.00"]);
  const { operation: hold } = await ballast.createHold(account, "1.00", { code: 31 });
  await assert.rejects(ballast.captureHold(hold, { code: 32 }), library.RestrictedCreditError);
});

test("a cap counts only its codes, and gets extra room", async () => {
  const account = await funded();
  const cap = { period: "year", limit: "5.00", alerts: [50, 100] };
  await ballast.setCaps(account, { only: ["41"], calendar_caps: [cap] });
  await ballast.debit(account, "6.00");
  await assert.rejects(ballast.debit(account, "6.00", { code: 41 }), (error) => error.cap.code === 41);
  await assert.rejects(ballast.addExtra(account, "year", "1.00"), library.UnknownCapError);
  await ballast.addExtra(account, "year", "1.00", { only: ["41"] });
  await ballast.debit(account, "6.00", { code: 41 });
  const [{ only, calendar_caps: [use] }] = (await ballast.getAccount(account)).code_caps;
  assert.deepEqual([only, use.used, use.extra, use.cap.alerts], [["41"], "6.00", "1.00", [50, 100]]);
  for await (const spender of ballast.listSpenders(account)) assert.fail(spender.account);
});

test("a total cap names no time", async () => {
  const account = await funded();
  await ballast.setCaps(account, { calendar_caps: [{ period: "total", limit: "2.00" }] });
  await ballast.addExtra(account, "total", "1.00");
  await ballast.debit(account, "3.00");
  await assert.rejects(ballast.debit(account, "0.01"), ({ cap }) => cap.period === "total" && cap.room_at === undefined);
  const [use] = (await ballast.getAccount(account)).calendar_caps;
  assert.deepEqual([use.used, new Date(use.resets_at).getUTCFullYear()], ["3.00", 2262]);
});

test("a suspension stops only new work", async () => {
  const account = await funded();
  await ballast.setFrozen(account, true, { suspended: true });
  await assert.rejects(ballast.debit(account, "1.00"), library.AccountFrozenError);
  await ballast.debit(account, "1.00", { overrun: true });
  assert.equal((await ballast.getAccount(account)).suspended, true);
});

test("codes have names, and usage is summed by them", async () => {
  const account = await funded();
  assert.deepEqual(await ballast.nameCode("usd", 101, "chat"), { code: 101, name: "chat", former_names: [] });
  await Promise.all([ballast.debit(account, "1.00", { code: "chat" }), ballast.debit(account, "2.00", { code: 102 })]);
  await ballast.renameCode("usd", "chat", "talk");
  assert.deepEqual((await ballast.listCodes("usd")).map(({ name }) => name), ["talk"]);
  const entries = await ballast.getStatement(account, { code: "talk", page_size: 1 }).toArray();
  assert.deepEqual(entries.map(({ amount, code_name }) => [amount, code_name]), [["1.00", "talk"]]);
  const usage = await ballast.getUsage(account, { month: "2027-01" });
  assert.deepEqual([usage.sums.used, usage.codes.find(({ code }) => code === 101).code_name], ["3.00", "talk"]);
  await assert.rejects(ballast.debit(account, "1.00", { code: "none" }), { name: "NotFoundError", code: "unknown_code" });
});

test("a reference has a total", async () => {
  const account = await funded();
  await Promise.all(["vm-1", "vm-2", "vm-2"].map((reference) => ballast.debit(account, "1.00", { reference })));
  const { total } = await ballast.getReferenceTotal(account, "vm-2");
  assert.deepEqual([Number(total.charges), total.used], [2, "2.00"]);
  const totals = await ballast.listReferenceTotals(account, { page_size: 1 }).toArray();
  assert.deepEqual(totals.map(({ reference }) => reference), ["vm-2", "vm-1"]);
});

test("a reference is refunded as a whole", async () => {
  const account = await funded();
  const step = () => ballast.debit(account, "1.00", { reference: "run-97" });
  await Promise.all([step(), step(), step()]);
  assert.equal((await ballast.previewReferenceRefund(account, "run-97")).amount, "3.00");
  const refund = () => ballast.refundReference(account, "run-97", { id: `${account}-ticket` });
  assert.equal((await refund()).charges, 3);
  await step();
  const again = await refund();
  assert.deepEqual([again.amount, again.replayed, again.newer_charges], ["3.00", true, 1]);

  await ballast.setFrozen(account, true, { credits_too: true });
  await assert.rejects(ballast.refundReference(account, "run-97"), { code: "account_frozen", refunded: "0.00", left: "1.00", left_charges: 1 });
});

test("a cluster that cannot start says why", async () => {
  await assert.rejects(startCluster({ program: "/no/such/ballast" }), /put them on PATH/);
  await assert.rejects(startCluster({ clock: "never" }), /did not start: .*clock/s);
});

test("optimistic tries share one id", async () => {
  const account = await funded();
  const { version } = await ballast.getAccount(account);
  const pay = (if_version) => ballast.debit(account, "5.00", { id: account, if_version, optimistic: true });
  await ballast.debit(account, "1.00");
  await assert.rejects(pay(version), { code: "version_mismatch" });
  assert.deepEqual([(await pay(version + 1)).replayed, (await pay(version + 2)).replayed], [false, true]);
});

test("a remembered refusal says so, and how to try again", async () => {
  const account = await funded();
  for (const call of [
    () => ballast.debit(account, "500.00", { id: `${account}-order` }),
    () => ballast.createAccount(account, { ledger: "usd", id: `${account}-again` }),
  ]) {
    await assert.rejects(call, ({ message }) => !message.includes("earlier answer"));
    await assert.rejects(call, ({ message }) => message.includes("earlier answer") && message.match(/retry_refused/g).length === 1);
    await assert.rejects(call, ({ message }) => !message.includes("new id"));
  }
});
