// Runs the server with its stand-ins, and Ballast's two workers. The demo and the tests share it.
import { execFile, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { Ballast } from "ballastdb";
import { setUpLedger } from "../src/customers.ts";
import { mailedKinds } from "../src/mails.ts";
import { finishPurchases } from "../src/packs.ts";
import { renewPlans } from "../src/plan.ts";
import { createApp, type Services } from "../src/server.ts";
import { openStore } from "../src/store.ts";
import { steps } from "./agent.ts";
import { simulateCards } from "./cards.ts";
import { simulateSignIn } from "./sign-in.ts";

export type Product = Awaited<ReturnType<typeof startProduct>>;

/** Has the command `ballast`. npm puts this folder on PATH, but an editor's test runner does not. */
const installedCommands = fileURLToPath(new URL("../node_modules/.bin", import.meta.url));

interface Options {
  /** Default: any free port. */
  port?: number;
  /** Gets a line for each mail, payment and new customer. */
  log: (line: string) => void;
  /** Takes the place of stand-ins. */
  replace?: Partial<Services>;
}

/** `endpoints` are the cluster's addresses for the command line. */
export async function startProduct(ballast: Ballast, endpoints: string, { port = 0, log, replace }: Options) {
  await setUpLedger(ballast);
  const dir = await mkdtemp(join(tmpdir(), "agent-"));
  const { payments, ...cards } = simulateCards(log);
  const hasRealCards = Boolean(replace?.checkout ?? replace?.processor);
  const { customerOf, linkFor, routes } = simulateSignIn(ballast, log, hasRealCards);
  const newSecret = () => `whsec_${randomBytes(32).toString("base64")}`;
  const services: Services = {
    ballast,
    store: await openStore(dir),
    customerOf,
    steps,
    ...cards,
    sendMail: ({ to, text }) => Promise.resolve(log(`mail to ${to}: ${text}`)),
    secrets: { processor: newSecret(), webhook: newSecret() },
    ...replace,
  };
  const app = createApp(services).use("/demo", routes);
  const server = createServer(app).listen(port, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  // In production, these two commands run as services of their own.
  const env = {
    ...process.env,
    PATH: [installedCommands, process.env.PATH].join(delimiter),
    BALLAST_ENDPOINTS: endpoints,
    BALLAST_PROCESSOR_SECRET: services.secrets.processor,
    BALLAST_WEBHOOK_SECRET: services.secrets.webhook,
  };
  const workers = [
    ["topup", "worker", "--processor", `${url}/ballast/top-ups`],
    ["sink", "webhook", "--name", "mails", "--url", `${url}/ballast/events`, "--kind", mailedKinds, "--after", "0"],
  ].map((args) => startWorker(args, env));

  /** Returns a link that signs a writer in to the console. */
  async function consoleLink(user: string) {
    const { stdout } = await promisify(execFile)("ballast", ["console", "--role", "writer", "--user", user], { env });
    return stdout.trim();
  }

  const collect = () => Promise.all([renewPlans(services, services.sendMail), finishPurchases(services, services.sendMail)]);
  const everyMinute = setInterval(() => void collect().catch(console.error), 60_000);

  /** Moves the test clock a day at a time, so that each plan renews on its day. */
  async function advance(by: string) {
    const days = /^(\d+)d$/.exec(by)?.[1];
    for (const step of days ? Array<string>(Number(days)).fill("1d") : [by]) {
      await ballast.advanceClock({ by: step });
      await collect();
    }
  }

  async function stop() {
    clearInterval(everyMinute);
    await Promise.all(workers.map((stopWorker) => stopWorker()));
    server.close().closeAllConnections();
    await ballast.close();
    await rm(dir, { recursive: true, maxRetries: 5 }); // a last webhook may still be writing
  }
  return { url, app, services, hasRealCards, payments, linkFor, consoleLink, collect, advance, stop };
}

/** Returns the function that stops the worker. A worker that fails prints its log. */
function startWorker(args: string[], env: NodeJS.ProcessEnv) {
  const worker = spawn("ballast", args, { env, stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  worker.stderr.on("data", (text) => (log = `${log}${text}`.slice(-4000)));
  const ended = once(worker, "close").then(([code]) => {
    if (code) console.error(`ballast ${args.join(" ")} failed:\n${log}`);
  });
  process.once("exit", () => worker.kill());
  return async () => {
    worker.kill();
    await ended;
  };
}
