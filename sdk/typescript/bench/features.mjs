// Makes the calls that `ballastbench features` asks for, with the library that BALLAST_LIBRARY names.
// tools/bench/features/libraries.go describes the input.
import { createInterface } from "node:readline";

const concurrency = 64;
const { Ballast } = await import(process.env.BALLAST_LIBRARY);
const ballast = new Ballast({ timeoutMs: 60_000 });

function check(charge) {
  if (charge.error) throw charge.error;
}

const calls = {
  balance: ({ account }) => ballast.getAccount(account),
  statement: ({ account }) => ballast.getStatement(account)[Symbol.asyncIterator]().next(),
  debit: ({ id, account, reference }) => ballast.debit(account, "0.07", { id, reference }),
  transfer: ({ id, account, other }) => ballast.transfer(account, other, "0.07", { id }),
  charge: ({ id, account, reference }) => ballast.charge(account, "0.07", { id, reference }).then(check),
  "hold and charge": ({ id, account, reference }) => ballast.hold(account, "0.10", (hold) => hold.charge("0.07").then(check), { id, reference }),
  "debit and refund": (job) => calls.debit(job).then(() => ballast.refund(job.id, { id: `re_${job.id}` })),
  grant: ({ id, account }) => ballast.createGrant(account, "5.00", { expires_in: "30d", id }),
  plan: ({ id, account }) => ballast.setAllowance(account, { amount: "20.00", every: "month", id }),
};

for await (const line of createInterface(process.stdin)) {
  const [name, ...jobs] = line.split("\t");
  const work = async () => {
    while (jobs.length > 0) {
      const [id, account, other, reference] = jobs.pop().split(" ");
      await calls[name]({ id, account, other, reference });
    }
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  console.log();
}
await ballast.close();
