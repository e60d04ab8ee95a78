// The routes. Only this server has a token for Ballast, and that token reaches every customer.
// So each route takes its account from the session or the API key, and never from the request.
import { fileURLToPath } from "node:url";
import { InsufficientFundsError, type Processor, topUpHandler, verifyWebhook } from "ballastdb";
import express, { type ErrorRequestHandler, type Request, Router } from "express";
import { type PackName, packs, plan, rechargeLimits, rechargeThresholds } from "./catalog.ts";
import { startAutoRecharge, stopAutoRecharge } from "./customers.ts";
import { checkShownOffer, choice, credits, HttpError, orderNumber, shown, text } from "./input.ts";
import { authenticate, createKey, revokeKey, setBudget } from "./keys.ts";
import { mailEvent, type SendMail } from "./mails.ts";
import { readHistory, readOverview } from "./overview.ts";
import { buyPack } from "./packs.ts";
import { isDisputed, readAutoRecharge, type Shop } from "./payments.ts";
import { cancelPlan, reviewPlan, subscribe } from "./plan.ts";
import { forCustomer } from "./refusals.ts";
import { runAgent, type Step } from "./runs.ts";

/** All that the server needs from outside. The folder demo has stand-ins. */
export interface Services extends Shop {
  /** Returns the account of the customer who is signed in. */
  customerOf: (request: Request) => string | undefined;
  steps: Step[];
  /** Charges saved cards for auto-recharge. */
  processor: Processor;
  sendMail: SendMail;
  /** The secrets with which `ballast topup worker` and `ballast sink webhook` sign their requests. */
  secrets: { processor: string; webhook: string };
}

export function createApp(services: Services) {
  const app = express();
  app.use((_, response, next) => {
    response.set({ "Content-Security-Policy": "default-src 'self'; frame-ancestors 'none'", "Cache-Control": "no-store" });
    next();
  });
  app.use(express.static(fileURLToPath(new URL("../page", import.meta.url))));
  app.use("/billing", express.json(), billingRoutes(services));
  app.use("/v1", express.json(), apiRoutes(services));
  app.use("/ballast", express.raw({ type: "application/json" }), workerRoutes(services)); // signatures need the raw body
  app.use(answerError);
  return app;
}

/** For the billing page. Another site cannot send JSON, PUT or DELETE here, because we allow no CORS. */
function billingRoutes(services: Services) {
  const { ballast, customerOf, steps } = services;
  const packOf = ({ body }: Request) => {
    const pack = choice(body, "pack", Object.keys(packs) as PackName[]);
    checkShownOffer(body, packs[pack]);
    return pack;
  };
  const me = (request: Request) => {
    const customer = customerOf(request);
    if (!customer) throw new HttpError(401, "Please sign in.");
    return customer;
  };
  return Router()
    .get("/overview", async (request, response) => {
      response.json(await readOverview(ballast, steps, me(request), text(request.query, "timezone")));
    })
    .get("/history", async (request, response) => {
      const page = request.query.page ? text(request.query, "page", 2000) : undefined;
      response.json(await readHistory(services, me(request), text(request.query, "timezone"), page));
    })
    .post("/packs", async (request, response) => {
      const body: unknown = request.body;
      response.json({ repeated: await buyPack(services, me(request), packOf(request), orderNumber(body), shown(body, "card")) });
    })
    .put("/plan", async (request, response) => {
      checkShownOffer(request.body, plan);
      await subscribe(services, me(request), { card: shown(request.body, "card"), start: shown(request.body, "start") });
      response.json({});
    })
    .delete("/plan", async (request, response) => {
      await cancelPlan(services, me(request));
      response.json({});
    })
    .put("/auto-recharge", async (request, response) => {
      const customer = me(request);
      const threshold = choice(request.body, "threshold", rechargeThresholds);
      const limit = choice(request.body, "limit", rechargeLimits);
      await startAutoRecharge(ballast, customer, packOf(request), threshold, limit);
      response.json({});
    })
    .delete("/auto-recharge", async (request, response) => {
      await stopAutoRecharge(ballast, me(request));
      response.json({});
    })
    .post("/keys", async (request, response) => {
      const body: unknown = request.body;
      response.json({ secret: await createKey(ballast, me(request), text(body, "name"), credits(body, "budget"), text(body, "order", 64)) });
    })
    .put("/keys/:id", async (request, response) => {
      await setBudget(ballast, me(request), request.params.id, credits(request.body, "budget"));
      response.json({});
    })
    .delete("/keys/:id", async (request, response) => {
      await revokeKey(ballast, me(request), request.params.id);
      response.json({});
    });
}

/** For customers' programs. To resume a run, they send its name again. */
function apiRoutes({ ballast, store, steps }: Services) {
  return Router().post("/runs", async (request, response) => {
    const key = await authenticate(ballast, request.get("Authorization")?.replace(/^Bearer /, "") ?? "");
    const run = { key, name: text(request.body, "name"), prompt: text(request.body, "prompt", 10_000) };
    const answer = await runAgent(ballast, store, steps, run).catch(async (error: unknown) => {
      if (!(error instanceof InsufficientFundsError)) throw error;
      const customer = (await ballast.getAccount(key)).parent;
      throw forCustomer(error, isDisputed(await ballast.getAccount(customer), await readAutoRecharge(ballast, customer)));
    });
    const { total } = await ballast.getReferenceTotal(key, run.name);
    response.json({ answer, credits: total?.used });
  });
}

/** For Ballast's two workers. Both handlers verify a signature. */
function workerRoutes(services: Services) {
  const { ballast, store, processor, sendMail, secrets } = services;
  const handleTopUp = topUpHandler(processor, secrets.processor);
  return Router()
    .post(["/top-ups/charge", "/top-ups/lookup"], async (request, response) => {
      const { status, body } = await handleTopUp((request.body as Buffer | undefined) ?? "", request.headers);
      response.status(status).type("json").send(body);
    })
    .post("/events", async (request, response) => {
      const event = verifyWebhook((request.body as Buffer | undefined) ?? "", request.headers, secrets.webhook);
      await mailEvent(ballast, store, sendMail, event);
      if (event.type === "chargeback") await reviewPlan(services, sendMail, event.data.account!); // the console and the Stripe recipe stop no plan
      response.end();
    });
}

export const answerError: ErrorRequestHandler = (error: unknown, _, response, next) => {
  if (response.headersSent) return next(error);
  const { status, message } = forCustomer(error);
  response.status(status).json({ error: message });
};
