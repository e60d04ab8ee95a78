// Starts the recipes. Each becomes a function that delivers an event, and returns why the delivery
// has `failed`, or what the recipe has `told` a person.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { Ballast } from "ballastdb";
import { build } from "esbuild";
import Stripe from "stripe";
import { stripeUrl } from "./stripe.mjs";

const here = (path) => fileURLToPath(new URL(path, import.meta.url));
const repository = here("../../../..");
const { hostname: host, port } = new URL(stripeUrl);
const stripe = new Stripe("sk_test_none", { protocol: "http", host, port, maxNetworkRetries: 0, telemetry: false });

export async function typescript(url) {
  const resolve = ({ path }) => ({ path: import.meta.resolve(path), external: true });
  const plugins = [{ name: "packages", setup: (bundler) => bundler.onResolve({ filter: /^(ballastdb|stripe)$/ }, resolve) }];
  const entryPoints = [join(repository, "sdk/typescript/examples/stripe-returns.ts")];
  const { outputFiles } = await build({ entryPoints, plugins, bundle: true, format: "esm", write: false });
  const { bookReturn } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
  const ballast = new Ballast({ url });
  return async (event) => {
    const outcome = {};
    await bookReturn(ballast, stripe, event, (told) => (outcome.told = told)).catch((error) => (outcome.failed = String(error)));
    return outcome;
  };
}

export async function python(url) {
  const secret = "whsec_none";
  const env = {
    ...process.env, BALLAST_URL: url, STRIPE_URL: stripeUrl, STRIPE_SECRET_KEY: "sk_test_none", STRIPE_WEBHOOK_SECRET: secret,
    PYTHONPATH: `${repository}/examples/stripe-python:${repository}/sdk/python/src`,
  };
  const server = spawn(process.env.PYTHON ?? "python3", ["-B", here("endpoint.py")], { env, stdio: ["pipe", "pipe", "inherit"] });
  const ended = once(server, "exit").then(() => Promise.reject(new Error("The endpoint has ended.")));
  const [port] = await Promise.race([once(createInterface(server.stdout), "line"), ended]);
  for (const handle of [server, server.stdin, server.stdout]) handle.unref();
  return async (event) => {
    const payload = JSON.stringify(event);
    const headers = { "Stripe-Signature": stripe.webhooks.generateTestHeaderString({ payload, secret }) };
    const answer = await fetch(`http://127.0.0.1:${port}/stripe`, { method: "POST", body: payload, headers });
    await answer.text();
    return { [answer.ok ? "told" : "failed"]: answer.headers.get("Error") || (answer.ok ? undefined : answer.statusText) };
  };
}
