// A Cloudflare Worker that charges for an answer, and for a stream. See docs/guides/charges.md.
import { Ballast, BallastError, type Charge, PendingChargeError, RefusedError } from "ballastdb";

interface Env {
  BALLAST_URL: string;
  BALLAST_TOKEN?: string;
}

let shared: Ballast | undefined;

/** A Worker has no disk. In your app, write the request to your database or queue, and let another Worker pass it to repeatCharge. */
function onUncharged({ pending, request }: Charge): void {
  if (pending) console.error("Repeat this charge:", request);
}

/** A pending charge reaches onUncharged, so it is no reason to withhold the work. */
function deliverAnyway(error: unknown): void {
  if (!(error instanceof PendingChargeError)) throw error;
}

async function answer(ballast: Ballast, customer: string): Promise<Response> {
  return ballast.hold(customer, "1.00", async (hold) => {
    const { text, cost } = { text: "Hello!", cost: "0.40" }; // ask your model here
    await hold.charge(cost).catch(deliverAnyway);
    return new Response(text);
  });
}

async function stream(ballast: Ballast, customer: string): Promise<Response> {
  const meter = await ballast.meter(customer, "0.10");
  const words = "one two three four five six seven eight nine ten eleven twelve".split(" ");
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const word = words.shift();
      if (word === undefined) return meter.close().catch(deliverAnyway).then(() => controller.close()); // charge before the response ends
      await meter.add("0.01");
      controller.enqueue(new TextEncoder().encode(`${word}\n`));
    },
    cancel: () => meter.close().catch(deliverAnyway),
  });
  return new Response(body);
}

export default {
  async fetch(request: Request, env: Env): Promise<Response> {
    const ballast = (shared ??= new Ballast({ url: env.BALLAST_URL, token: env.BALLAST_TOKEN, onUncharged }));
    const { pathname, searchParams } = new URL(request.url);
    const customer = searchParams.get("customer") ?? ""; // in your app, take it from the caller's credentials
    try {
      return await (pathname === "/stream" ? stream : answer)(ballast, customer);
    } catch (error) {
      if (!(error instanceof BallastError)) throw error;
      return new Response(error.code, { status: error instanceof RefusedError ? 402 : 503 });
    }
  },
};
