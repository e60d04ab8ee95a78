// Measures campaigns from Java and from Node, in alternating order. Build both libraries, and run
// this file with `ballastbench script` at the top of the repository.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { Ballast } from "../../typescript/dist/index.js";

const [messages, callers, rounds] = [50_000, 1000, Number(process.argv[2] ?? 9)];
const ballast = new Ballast({ timeoutMs: 300_000 });
const classes = "sdk/java/target/classes:/usr/share/java/gson.jar";
const java = spawn("java", ["-cp", classes, "sdk/java/bench/CampaignRate.java", `${messages}`], { stdio: ["pipe", "pipe", "inherit"] });
const lines = createInterface(java.stdout)[Symbol.asyncIterator]();
await lines.next();

/** @type {Record<string, (account: string) => Promise<void>>} */
const bill = {
  async Java(account) {
    java.stdin.write(`${account}\n`);
    assert.equal((await lines.next()).value, `${messages}`);
  },
  async Node(account) {
    let n = 0;
    const work = async () => {
      while (n < messages) await ballast.debit(account, "0.0079", { id: `${account}-${n++}`, reference: account });
    };
    await Promise.all(Array.from({ length: callers }, work));
  },
};

/** @type {Record<string, number[]>} */
const rates = { Java: [], Node: [] };
for (let round = 0; round <= rounds; round++) {
  for (const name of round % 2 ? ["Node", "Java"] : ["Java", "Node"]) {
    const account = `${name}-${round}`;
    await ballast.createAccount(account, { ledger: "bench" });
    await ballast.credit(account, "500");
    const began = performance.now();
    await bill[name](account);
    rates[name].push(Math.round((1000 * messages) / (performance.now() - began)));
    assert.equal((await ballast.getAccount(account)).posted, "105.000000");
  }
}
java.stdin.end();
for (const [name, [first, ...later]] of Object.entries(rates)) {
  later.sort((a, b) => a - b);
  console.log(`${name}: ${later[rounds >> 1]} (${later[0]} to ${later.at(-1)}) debits a second; ${first} in the first campaign`);
}
