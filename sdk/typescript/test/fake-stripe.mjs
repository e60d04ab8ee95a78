// The part of Stripe's API that the recipe uses, for the real package stripe to talk to. The name
// of the payment method chooses what happens, as with Stripe's test cards.
import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { text } from "node:stream/consumers";
import Stripe from "stripe";
import { serve } from "./support.mjs";

// Node would read the recipe's file as CommonJS, which is this package's type.
const recipe = stripTypeScriptTypes(readFileSync(new URL("../examples/stripe.ts", import.meta.url), "utf8"));
const loadable = recipe.replace('"stripe"', JSON.stringify(import.meta.resolve("stripe")));
export const { stripeProcessor } = await import(`data:text/javascript,${encodeURIComponent(loadable)}`);

const failure = (status, type, more) => [status, { error: { type, message: "It failed.", ...more } }];

/** `readRecord` answers the reads of charges, refunds and disputes. */
export async function fakeStripe(t, readRecord) {
  const intents = [];
  const [firstAnswers, outcomes] = [new Map(), new Map()];

  function create(fields) {
    if (Number(fields.amount) < 50) return failure(400, "invalid_request_error", { code: "amount_too_small" });
    const intent = (status) => {
      const keys = Object.keys(fields).flatMap((field) => /^metadata\[(.+)]$/.exec(field)?.[1] ?? []);
      const metadata = Object.fromEntries(keys.map((key) => [key, fields[`metadata[${key}]`]]));
      intents.unshift({ ...fields, id: `pi_${intents.length + 1}`, object: "payment_intent", amount: Number(fields.amount), status, metadata });
      return intents[0];
    };
    const cardError = (status) => failure(402, "card_error", { payment_intent: intent(status) });
    const bankSays = (decline_code, advice_code, reason = decline_code) => {
      const last_payment_error = { code: "card_declined", decline_code, advice_code };
      const declined = Object.assign(intent("requires_payment_method"), { last_payment_error, latest_charge: `ch_${intents.length}` });
      outcomes.set(declined.latest_charge, { reason, advice_code });
      return failure(402, "card_error", { ...last_payment_error, payment_intent: declined });
    };
    return {
      pm_stolen: () => bankSays("stolen_card", null),
      pm_refused: () => bankSays("do_not_honor", "do_not_try_again"),
      pm_blocked: () => bankSays("fraudulent", null, "highest_risk_level"),
      pm_empty: () => bankSays("insufficient_funds", "try_again_later"),
      pm_good: () => [200, intent("succeeded")],
      pm_slow: () => [200, intent("processing")],
      pm_declined: () => cardError("requires_payment_method"),
      pm_3ds: () => [200, intent("requires_action")],
      pm_uncancelable: () => cardError("requires_payment_method"),
      pm_missing: () => failure(400, "invalid_request_error", { code: "resource_missing" }),
      pm_locked: () => failure(400, "invalid_request_error", { code: "lock_timeout" }),
      pm_otherkey: () => failure(400, "idempotency_error"),
      pm_inuse: () => failure(409, "invalid_request_error", { code: "idempotency_key_in_use" }),
      pm_unauthorized: () => failure(401, "invalid_request_error"),
      pm_500: () => (intent("succeeded"), failure(500, "api_error")),
    }[fields.payment_method]();
  }

  function cancel(id) {
    const intent = intents.find((intent) => intent.id === id);
    if (intent.payment_method === "pm_uncancelable" || intent.status === "canceled") return failure(400, "invalid_request_error");
    return [200, Object.assign(intent, { status: "canceled", last_payment_error: null })];
  }

  function list({ customer, starting_after }) {
    if (customer === "cus_deleted") return failure(400, "invalid_request_error", { code: "resource_missing" });
    const all = intents.filter((intent) => intent.customer === customer);
    const rest = all.slice(all.findIndex(({ id }) => id === starting_after) + 1);
    return [200, { object: "list", data: rest.slice(0, 2), has_more: rest.length > 2 }];
  }

  const url = await serve(t, async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://stripe");
    const fields = Object.fromEntries(request.method === "GET" ? searchParams : new URLSearchParams(await text(request)));
    const key = request.headers["idempotency-key"];
    let answer = firstAnswers.get(key);
    if (answer) response.setHeader("Idempotent-Replayed", "true");
    else if (readRecord && !pathname.startsWith("/v1/payment_intents")) answer = [200, readRecord({ pathname, searchParams })];
    else if (/^\/v1\/payment_intents\/\w+$/.test(pathname)) answer = [200, intents.find(({ id }) => pathname.endsWith(`/${id}`))];
    else if (pathname.startsWith("/v1/charges/")) answer = [200, { outcome: outcomes.get(pathname.split("/").at(-1)) }];
    else if (request.method === "GET") answer = list(fields);
    else if (pathname.endsWith("/cancel")) answer = cancel(pathname.split("/").at(-2));
    else firstAnswers.set(key, (answer = structuredClone(create(fields))));
    response.writeHead(answer[0], { "Content-Type": "application/json" }).end(JSON.stringify(answer[1]));
  });
  const { hostname: host, port } = new URL(url);
  const address = { protocol: "http", host, port, telemetry: false };
  return { intents, address, stripe: new Stripe("sk_test_fake", { ...address, maxNetworkRetries: 0 }) };
}
