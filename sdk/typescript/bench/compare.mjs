// Measures debits from one Node process: this library on three members, beside node-redis on a
// master with two replicas. It needs ballast, ballastd and redis-server on PATH.
import assert from "node:assert/strict";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { startCluster } from "ballastdb/testing";
import { startRedis } from "./redis.mjs";

const defaults = { callers: 256, rounds: 5, seconds: 2 };
const { values } = parseArgs({ options: Object.fromEntries(Object.keys(defaults).map((name) => [name, { type: "string" }])) });
const [callers, rounds, seconds] = Object.entries({ ...defaults, ...values }).map(([, value]) => Number(value));
if (![callers, rounds, seconds].every((value) => value > 0)) throw new Error("--callers, --rounds and --seconds take numbers above 0.");
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1)); // this stops the servers

const accounts = Array.from({ length: 1000 }, (_, i) => `customer-${i}`);
const units = 100_000_000;
const sum = (numbers) => numbers.reduce((a, b) => a + b, 0);
const quantile = (numbers, share) => Float64Array.from(numbers).sort()[Math.floor(share * numbers.length)];

/** Lets every caller make one debit after the other. */
async function measure(debit) {
  const latencies = [];
  const [began, cpu] = [performance.now(), process.cpuUsage()];
  const work = async (_, caller) => {
    for (let now = began; now < began + 1000 * seconds; ) {
      await debit(accounts[Math.floor(Math.random() * accounts.length)], caller);
      const before = now;
      now = performance.now();
      latencies.push(now - before);
    }
  };
  await Promise.all(Array.from({ length: callers }, work));
  const count = latencies.length;
  const rate = (1000 * count) / (performance.now() - began);
  const cpuMicros = sum(Object.values(process.cpuUsage(cpu))) / count;
  return { count, rate, cpuMicros, p50: quantile(latencies, 0.5), p99: quantile(latencies, 0.99) };
}

const { ballast, stop } = await startCluster({ nodes: 3, clock: false });
await ballast.createLedger("usd", "USD", 2);
await Promise.all(accounts.map((account) => ballast.createAccount(account, { ledger: "usd" })));
await Promise.all(accounts.map((account) => ballast.credit(account, String(units / 100))));
const redis = await startRedis(accounts, units, callers);

const ways = Object.entries({ Ballast: (account) => ballast.debit(account, "0.01"), ...redis.ways });
const results = ways.map(() => []);
for (let round = 0; round <= rounds; round++) {
  for (const i of round % 2 ? [...ways.keys()].reverse() : ways.keys()) results[i].push(await measure(ways[i][1]));
}

// Each debit that was counted has moved exactly one unit.
const counted = (all) => sum(all.flat().map(({ count }) => count));
const posted = (await ballast.listAccounts().toArray()).map((account) => Number(account.posted_units));
assert.equal(accounts.length * units - sum(posted), counted(results.slice(0, 1)));
assert.equal(accounts.length * units - sum(await redis.balances()), counted(results.slice(1)));

const figures = (i, name) => results[i].slice(1).map((result) => result[name]); // the first round warms up
const median = (i, name) => quantile(figures(i, name), 0.5);
const whole = (number) => Math.round(number).toLocaleString("en");
console.log(`${callers} callers, medians of ${rounds} alternating rounds of ${seconds} s.`);
console.log(`Node ${process.versions.node}, Redis ${redis.version}, ${availableParallelism()} processors.\n`);
console.log("| client | debits/s | Ballast is | p50 ms | p99 ms | Node's CPU, µs a debit |\n|---|---|---|---|---|---|");
ways.forEach(([name], i) => {
  const ratio = i > 0 ? `${(median(0, "rate") / median(i, "rate")).toFixed(2)}x` : "";
  const others = ["p50", "p99", "cpuMicros"].map((figure) => median(i, figure).toFixed(1));
  const rates = figures(i, "rate");
  const rate = `${whole(median(i, "rate"))} (${whole(Math.min(...rates))} to ${whole(Math.max(...rates))})`;
  console.log(`| ${[name, rate, ratio, ...others].join(" | ")} |`);
});
await stop();
process.exit();
