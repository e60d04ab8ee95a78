// The example's Worker, with further paths for what only the tests need.
import { Ballast, verifyWebhook } from "ballastdb";
import example from "../examples/worker.ts";

let shared;
const losses = [];

const paths = {
  debit: async (ballast, { customer, id }) => (await ballast.debit(customer, "0.01", { id })).operation,
  charge: (ballast, { customer, id }) => ballast.charge(customer, "0.01", { id }),
  hold: (ballast, { customer, id }) => ballast.hold(customer, "1.00", (hold) => hold.charge("0.01"), { id }),
  burst: (ballast, { customer }) => Promise.all(Array.from({ length: 100 }, () => ballast.debit(customer, "0.01"))),
  losses: () => losses,
  webhook: (_, { body, headers, secret }) => verifyWebhook(body, headers, secret),
  unawaited(ballast, { customer }) {
    void ballast.charge(customer, "0.01");
  },
  async unclosed(ballast, { customer }) {
    await (await ballast.meter(customer, "1.00", { timeout: "1s" })).add("0.25");
  },
  async endless(ballast, { customer }) {
    const meter = await ballast.meter(customer, "100.00", { timeout: "1s" });
    const pull = async (controller) => {
      await new Promise((resolve) => setTimeout(resolve, 10));
      await meter.add("0.01");
      controller.enqueue(new Uint8Array(1));
    };
    return new Response(new ReadableStream({ pull, cancel: () => meter.close() }));
  },
};

export default {
  async fetch(request, env) {
    const run = paths[new URL(request.url).pathname.slice(1)];
    if (!run) return example.fetch(request, env);
    shared ??= new Ballast({ url: env.BALLAST_URL, timeoutMs: env.TIMEOUT_MS, onUncharged: (charge) => losses.push(charge) });
    try {
      const result = await run(shared, await request.json());
      return result instanceof Response ? result : Response.json({ result });
    } catch (error) {
      return Response.json({ error: error.name, message: error.message });
    }
  },
};
