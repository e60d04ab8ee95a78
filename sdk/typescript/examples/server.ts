import { createServer } from "node:http";
import { buffer } from "node:stream/consumers";
import { topUpHandler } from "ballastdb";
import Stripe from "stripe";
import { stripeProcessor } from "./stripe.ts";

// A charge and a cancel, each tried twice, must fit into the worker's deadline of 37 seconds.
const stripe = new Stripe(process.env.STRIPE_SECRET_KEY!, { timeout: 8000, maxNetworkRetries: 1 });
const handle = topUpHandler(stripeProcessor(stripe), process.env.BALLAST_PROCESSOR_SECRET!);

createServer((request, response) => {
  buffer(request)
    .then((body) => handle(body, request.headers))
    .then(({ status, body }) => response.writeHead(status, { "Content-Type": "application/json" }).end(body))
    .catch(() => response.destroy());
}).listen(8080, "127.0.0.1");
