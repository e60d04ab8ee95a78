// Takes the place of demo/cards.ts. The README says how to copy it into `src`, with the Stripe recipe.
import { NotFoundError } from "ballastdb";
import express, { Router } from "express";
import Stripe from "stripe";
import { currency } from "./catalog.ts";
import { HttpError } from "./input.ts";
import { finishPurchase, purchaseOf } from "./packs.ts";
import { type Checkout, DeclineError, type Shop } from "./payments.ts";
import { reviewPlan } from "./plan.ts";
import { answerError, type Services } from "./server.ts";
import { bookReturn } from "./stripe-returns.ts";
import { stripeDecimals, stripeProcessor } from "./stripe.ts";

// A charge and a cancel, each tried twice, must fit into the top-up worker's deadline of 37 seconds.
const stripe = new Stripe(process.env.STRIPE_SECRET_KEY!, { timeout: 8000, maxNetworkRetries: 1 });

/** A card is `cus_.../pm_.../4242`, with its last digits for the page. An account keeps its `cus_...` for good. */
export function stripeCards(ballast: Shop["ballast"]) {
  const checkout: Checkout = async ({ account, key, card, price }) => {
    const [customer, payment_method] = card.split("/");
    const money = { amount: Math.round(Number(price) * 10 ** stripeDecimals[currency]!), currency: currency.toLowerCase() };
    const payment = { ...money, customer, payment_method, confirm: true, off_session: true, metadata: { account, key } };
    const { id, status: firstStatus } = await stripe.paymentIntents.create(payment, { idempotencyKey: key }).catch((error: unknown) => {
      const isDecline = error instanceof Stripe.errors.StripeError && (error.rawType === "card_error" || error.code === "resource_missing");
      throw isDecline ? new DeclineError() : error;
    });
    if (firstStatus === "succeeded") return id;
    let { status } = await stripe.paymentIntents.retrieve(id); // a repeated key gets the first answer again
    if (status.startsWith("requires_")) ({ status } = await stripe.paymentIntents.cancel(id)); // so that nobody can pay it later
    if (status === "succeeded") return id;
    throw status === "canceled" ? new DeclineError() : new Error(`The payment ${id} is ${status}.`);
  };

  const findPayment: Shop["findPayment"] = async (account, key) => {
    const [customer] = (await ballast.getAccount(account)).labels?.card?.split("/") ?? [];
    if (!customer) return;
    // Stripe's search can lag by an hour. Its lists do not.
    for await (const { id, status, metadata } of stripe.paymentIntents.list({ customer, limit: 100 })) {
      if (metadata.key === key && status === "succeeded") return id;
      if (metadata.key === key && status === "processing") throw new Error(`The payment ${id} is ${status}.`);
    }
  };

  return { checkout, findPayment, processor: stripeProcessor(stripe) };
}

/** Receives Stripe's webhooks. After an error, Stripe sends the event again. */
export function stripeRoutes(services: Services) {
  const tellPerson = (problem: string) => console.error(problem); // make this alert a person

  const hasGrant = (payment: string) =>
    services.ballast.getGrant(payment).then(Boolean, (error: unknown) => {
      if (!(error instanceof NotFoundError)) throw error;
      return false;
    });

  /** A refund or a dispute may overtake its payment's event, and needs the payment's grant. Other orders wait, or a dispute would charge the card. */
  async function grantPayment({ data: { object } }: Stripe.Event) {
    const intent = object.object === "payment_intent" ? object.id : "payment_intent" in object && object.payment_intent;
    if (typeof intent !== "string" || (await hasGrant(intent))) return;
    const { status, metadata } = await stripe.paymentIntents.retrieve(intent);
    const { account, key } = metadata;
    if (status !== "succeeded" || !account || !key) return;
    const customer = await services.ballast.getAccount(account);
    if (key === `${account}/pack/${purchaseOf(customer).order}`) await finishPurchase(services, services.sendMail, account);
    if (key === `${account}/plan/${customer.labels?.plan_order ?? 1}`) await reviewPlan(services, services.sendMail, account);
    if (!(await hasGrant(intent))) tellPerson(`The payment ${intent} of ${account} has bought nothing, because its order had ended. Refund it.`);
  }

  return Router()
    .post("/events", express.raw({ type: "application/json" }), async (request, response) => {
      const event = await stripe.webhooks
        .constructEventAsync(request.body as Buffer, request.get("Stripe-Signature") ?? "", process.env.STRIPE_WEBHOOK_SECRET!)
        .catch(() => Promise.reject(new HttpError(401, "The signature is wrong. Check STRIPE_WEBHOOK_SECRET.")));
      await grantPayment(event).finally(() => bookReturn(services.ballast, stripe, event, tellPerson)); // no order may hold up a dispute
      response.end();
    })
    .use(answerError);
}
