// Makes the calls of `ballastbench callers`. languages.go describes its input and output.
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { Client } from "pg";

/** @typedef {Record<string, () => Promise<unknown>>} Caller The works of one caller, by their names. */

/** @type {(ballast: import("../../../sdk/typescript").Ballast, account: string) => Caller} */
function withBallast(ballast, account) {
  const [estimate, cost] = ["0.000010", "0.000007"];
  let meter;
  return {
    job: () => ballast.hold(account, estimate, (hold) => hold.charge(cost), { id: randomUUID() }),
    debit: () => ballast.debit(account, cost, { id: randomUUID() }),
    balance: () => ballast.getAccount(account),
    meter: async () => (meter ??= stack.use(await ballast.meter(account, cost))).add(cost),
  };
}

/** @type {(account: string) => Promise<Caller>} */
async function withPostgres(account) {
  const [estimate, cost] = [10, 7];
  const connection = stack.adopt(new Client({ ssl: { host: process.env.PGHOST } }), (client) => client.end());
  await connection.connect();
  // A statement with a name is prepared once, as the other languages' drivers do by themselves.
  const query = (text, ...values) => connection.query({ name: text, text, values });
  let step = "";
  return {
    async job() {
      const id = randomUUID();
      await query("SELECT hold($1, $2, $3)", id, account, estimate);
      await query("SELECT charge($1, $2, $3)", id, account, cost);
    },
    debit: () => query("SELECT debit($1, $2, $3)", randomUUID(), account, cost),
    balance: () => query("SELECT posted - held FROM wallets WHERE id = $1", account),
    meter() {
      const previous = step;
      step = randomUUID();
      return query("SELECT step($1, $2, $3, $4)", previous, step, account, cost);
    },
  };
}

/** @type {(accounts: string[]) => Promise<Caller[]>} */
async function connect(accounts) {
  if (process.env.SYSTEM === "postgres") return Promise.all(accounts.map(withPostgres));
  const { Ballast } = await import(process.env.BALLAST_LIBRARY);
  const ballast = stack.adopt(new Ballast(), (client) => client.close());
  return accounts.map((account) => withBallast(ballast, account));
}

await using stack = new AsyncDisposableStack();
const callers = await connect(process.argv.slice(2));
for await (const line of createInterface(process.stdin)) {
  const [work, number, milliseconds] = line.split(" ");
  const end = performance.now() + Number(milliseconds);
  let count = 0;
  const repeat = async (caller) => {
    do {
      await caller[work]();
      count++;
    } while (performance.now() < end);
  };
  await Promise.all(callers.slice(0, Number(number)).map(repeat));
  console.log(count);
}
