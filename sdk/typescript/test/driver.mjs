// Makes the calls of the scenarios in tests/sdk: one JSON object a line in, and one out.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { Ballast, NotDoneError, PendingChargeError, RefusedError, UnknownOutcomeError } from "ballastdb";

const [traced, uncharged, jobs] = [[], [], new Map()];
const ballast = new Ballast({
  timeoutMs: 1000 * Number(process.argv[2]),
  billLater: process.env.DRIVER_BILL_LATER,
  maxPending: Number(process.env.DRIVER_MAX_PENDING ?? 10_000),
  onUncharged: (charge) => uncharged.push(charge),
  aroundCall(call, next) {
    traced.push(call);
    return next();
  },
});
const told = ({ pending, uncharged, error }) => ({ pending, uncharged, error: error?.name });
const failedWork = new Error("the work failed");

const change = (kind) => async ({ account, amount, id, reference, retry_refused }) => {
  const { operation, available } = await ballast[kind](account, amount, { id, reference, retry_refused });
  return { id: operation, available };
};

const calls = {
  debit: change("debit"),
  credit: change("credit"),
  async hold({ account, amount, id, timeout, work_ms, capture, reference }) {
    const work = async (hold) => {
      await sleep(work_ms);
      if (capture === undefined) throw failedWork;
      const { operation, available } = await hold.capture(capture, { reference });
      return { id: operation, available };
    };
    try {
      return await ballast.hold(account, amount, work, { id, timeout });
    } catch (error) {
      if (error !== failedWork) throw error;
    }
  },
  async meter({ job, account, amount, reference, timeout, code }) {
    jobs.set(job, await ballast.meter(account, amount, { reference, timeout, code }));
  },
  add: async ({ job, amount, overrun }) => jobs.get(job).add(amount, { overrun }),
  close: async ({ job }) => jobs.get(job).close().then(() => ({ total: jobs.get(job).total })),
  begin: ({ job, account, amount, id, reference, timeout, code, event_time, no_grants }) =>
    new Promise((begun, failed) => {
      const work = async (hold) => {
        begun();
        await new Promise((end, fail) => jobs.set(job, { hold, end, fail, block }));
      };
      const block = ballast.hold(account, amount, work, { id, reference, timeout, code, event_time, no_grants });
      block.catch(failed);
    }),
  async capture({ job, amount, overrun }) {
    const { hold } = jobs.get(job);
    return { available: (await (amount ? hold.capture(amount, { overrun }) : hold.capture())).available };
  },
  async leave({ job }) {
    jobs.get(job).end();
    await jobs.get(job).block;
  },
  async finish({ job, amount, rounding, escapes }) {
    const { hold, end, fail, block } = jobs.get(job);
    const charge = await hold.charge(amount, { rounding }).catch(async (error) => {
      if (!escapes) throw error; // the block stays open
      fail(error);
      await block;
      throw error;
    });
    end();
    await block;
    return told(charge);
  },
  charge: async ({ account, amount, id, hold, reference, code, event_time, rounding }) =>
    told(await ballast.charge(account, amount, { id, hold, reference, code, event_time, rounding })),
  async retry({ account, amount, id }) {
    await ballast.createCharge(account, amount, { id, retry_refused: true });
  },
  async loss({ account }) {
    const { request, hold, code, event_time } = uncharged.findLast((charge) => charge.account === account);
    return { request, message: `${hold} ${code} ${event_time.slice(0, 10)}` };
  },
  refund: async ({ id }) => told(await ballast.queueRefund(id)),
  repeat: async ({ request }) => told(await ballast.repeatCharge(request)),
  async stats({ account }) {
    const own = (list) => list.filter((item) => item.account === account);
    const sum = own(uncharged).filter(({ pending }) => !pending).reduce((sum, charge) => sum + Number(charge.uncharged), 0);
    return { queued: ballast.chargeStats().pending, uncharged: sum.toFixed(3).replace(/0$/, ""), traced: own(traced).length };
  },
  async balance({ account }) {
    return { available: (await ballast.getAccount(account)).available };
  },
  async statement({ account, page_size }) {
    const entries = await ballast.getStatement(account, { page_size }).toArray();
    return { sequences: entries.map(({ sequence }) => sequence) };
  },
  async watch({ account, until }) {
    const sequences = [];
    for await (const { entries } of ballast.watch({ accounts: [account], heartbeat: "500ms" })) {
      for (const { sequence, reference } of entries) {
        sequences.push(sequence);
        if (reference === until) return { sequences };
      }
    }
  },
};

function failure(error) {
  const outcomes = { refused: RefusedError, not_done: NotDoneError, unknown: UnknownOutcomeError };
  const outcome = Object.keys(outcomes).find((name) => error instanceof outcomes[name]) ?? "crash";
  const { name, id, asked, available, message, request } = error;
  return { outcome, error: name, id, asked, available, message, request, pending: error instanceof PendingChargeError };
}

for await (const line of createInterface(process.stdin)) {
  const call = JSON.parse(line);
  calls[call.call](call)
    .then((answer) => ({ outcome: "done", ...answer }), failure)
    .then((answer) => console.log(JSON.stringify({ n: call.n, ...answer })));
}
if (!process.env.DRIVER_ENDS_UNCLOSED) await ballast.close();
