import type { ChargeOutcome, Processor, ProcessorCharge } from "ballastdb";
import Stripe from "stripe";

/** The decimal places in which Stripe counts each currency that you sell in. */
export const stripeDecimals: Record<string, number> = { USD: 2, EUR: 2, GBP: 2, JPY: 0 };

/** Charges saved cards. A policy's payment reference is `cus_.../pm_...`. */
export function stripeProcessor(stripe: Stripe): Processor {
  /** Says `declined` only when nobody can pay the PaymentIntent any more. */
  async function outcomeOf({ id, status }: Stripe.PaymentIntent) {
    if (["requires_payment_method", "requires_action", "requires_confirmation"].includes(status)) {
      ({ status } = await stripe.paymentIntents.cancel(id)); // if this throws, the outcome is unknown
    }
    if (status === "succeeded") return { status: "succeeded", reference: id } as const;
    if (status === "canceled") return { status: "declined", reference: id } as const;
    return { status: "unknown", reference: id, detail: `The PaymentIntent is ${status}.` } as const;
  }

  async function outcomeOfError(error: unknown, { credit }: ProcessorCharge): Promise<ChargeOutcome> {
    if (!(error instanceof Stripe.errors.StripeError)) throw error;
    const { statusCode = 0, rawType, code, headers, payment_intent, message } = error;
    if (statusCode >= 500 || statusCode === 424) {
      return { status: headers?.["idempotent-replayed"] === "true" ? "stored_error" : "unknown", detail: message };
    }
    if (code === "amount_too_small") {
      const remedy = credit ? "Raise the policy's price." : "Raise the policy's amount, or set round_to.";
      return { status: "declined", detail: `The amount is below Stripe's smallest charge. ${remedy}` };
    }
    if (payment_intent) return outcomeOf(payment_intent);
    const isBusy = code === "lock_timeout" || code === "rate_limit";
    const isInvalid = [400, 404].includes(statusCode) && rawType === "invalid_request_error" && !isBusy;
    return { status: rawType === "card_error" || isInvalid ? "declined" : "unknown", detail: message };
  }

  return {
    async charge(charge) {
      const [customer, paymentMethod] = charge.payment.split("/");
      const amount = stripeAmount(charge);
      if (!customer || !paymentMethod) return { status: "declined", detail: "The payment reference is not cus_.../pm_..." };
      if (amount === undefined) return { status: "declined", detail: `Stripe cannot charge ${charge.amount} ${charge.currency}.` };
      const payment = {
        amount,
        currency: charge.currency.toLowerCase(),
        customer,
        payment_method: paymentMethod,
        confirm: true,
        off_session: true,
        metadata: { ballast_top_up: charge.id },
      };
      return stripe.paymentIntents.create(payment, { idempotencyKey: charge.id }).then(outcomeOf, (error) => outcomeOfError(error, charge));
    },

    async lookup(charge) {
      const [customer] = charge.payment.split("/");
      if (!customer) return { status: "not_found" };
      // Stripe's search can lag by an hour. Its lists do not.
      for await (const intent of stripe.paymentIntents.list({ customer, limit: 100 })) {
        if (intent.metadata.ballast_top_up !== charge.id) continue;
        const isAsAsked = intent.amount === stripeAmount(charge) && intent.currency === charge.currency.toLowerCase();
        if (intent.status !== "succeeded" || isAsAsked) return outcomeOf(intent);
        return { status: "unknown", detail: `${intent.id} has paid another amount. Settle this top-up by hand.` };
      }
      return { status: "not_found" };
    },
  };
}

/** Returns the amount in Stripe's unit, or undefined if it would have to be rounded. */
function stripeAmount({ amount_units, scale, currency }: ProcessorCharge): number | undefined {
  const decimals = stripeDecimals[currency.toUpperCase()];
  if (decimals === undefined) return undefined;
  const [scaled, unit] = [BigInt(amount_units) * 10n ** BigInt(decimals), 10n ** BigInt(scale)];
  const amount = Number(scaled / unit);
  return scaled % unit === 0n && Number.isSafeInteger(amount) ? amount : undefined;
}
