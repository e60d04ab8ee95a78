// Measures debits from one Node process: this library on three members, beside node-redis on a
// master with two replicas. Run it with `ballastbench script`, which starts both stores.
import assert from "node:assert/strict";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { Ballast } from "ballastdb";
import { connectRedis } from "./redis.mjs";

const defaults = { callers: 256, rounds: 5, seconds: 2 };
const { values } = parseArgs({ options: Object.fromEntries(Object.keys(defaults).map((name) => [name, { type: "string" }])) });
const [callers, rounds, seconds] = Object.entries({ ...defaults, ...values }).map(([, value]) => Number(value));
if (![callers, rounds, seconds].every((value) => value > 0)) throw new Error("--callers, --rounds and --seconds take numbers above 0.");
if (!process.env.REDIS_CA) throw new Error("Start this program with ballastbench script.");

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

const ballast = new Ballast();
await Promise.all(accounts.map((account) => ballast.createAccount(account, { ledger: "bench" })));
await Promise.all(accounts.map((account) => ballast.credit(account, String(units / 1_000_000))));
const redis = await connectRedis(accounts, units, callers);

const ways = Object.entries({ Ballast: (account) => ballast.debit(account, "0.000001"), ...redis.ways });
const results = ways.map(() => []);
for (let round = 0; round <= rounds; round++) {
  for (const i of round % 2 ? [...ways.keys()].reverse() : ways.keys()) results[i].push(await measure(ways[i][1]));
}

// Each debit that was counted has moved exactly one unit.
const counted = (all) => sum(all.flat().map(({ count }) => count));
const posted = (await ballast.listAccounts({ ledger: "bench" }).toArray()).map((account) => Number(account.posted_units));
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
process.exit();
