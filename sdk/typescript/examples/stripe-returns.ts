import { type Ballast, ExceedsPaymentError, RefusedError, type TopUpRecord } from "ballastdb";
import type Stripe from "stripe";
import { stripeDecimals } from "./stripe.js";

/**
 * Books the refund or the dispute of a top-up, and ignores all other events. Repeats are harmless.
 * If it throws, answer with status 500, so that Stripe sends the event again.
 */
export async function bookReturn(ballast: Ballast, stripe: Stripe, event: Stripe.Event): Promise<void> {
  if (event.type === "charge.refunded") {
    const charge = event.data.object;
    const topUp = await topUpOf(ballast, stripe, charge);
    if (!topUp) return;
    for await (const refund of stripe.refunds.list({ charge: charge.id })) {
      if (refund.status !== "failed" && refund.status !== "canceled") await bookRefund(ballast, topUp, refund, charge.amount);
    }
  }
  if (event.type === "charge.dispute.funds_withdrawn" || event.type === "charge.dispute.funds_reinstated") {
    const dispute = event.data.object;
    const topUp = await topUpOf(ballast, stripe, dispute);
    if (topUp) await bookDispute(ballast, topUp, dispute);
  }
}

/** Returns the top-up that a payment was for, or undefined if no top-up has credited that payment. */
async function topUpOf(ballast: Ballast, stripe: Stripe, { payment_intent }: Stripe.Charge | Stripe.Dispute) {
  if (typeof payment_intent !== "string") return undefined;
  const id = (await stripe.paymentIntents.retrieve(payment_intent)).metadata.ballast_top_up;
  if (!id) return undefined;
  const topUp = await ballast.getTopUp(id);
  if (topUp.state === "succeeded") return topUp;
  if (topUp.state === "open") throw new Error(`The top-up ${id} is open, so it has no credit to take back yet.`);
  console.error(`The top-up ${id} has ended as ${topUp.state}. If you credited ${payment_intent} by hand, take that credit back.`);
  return undefined;
}

/** Takes back the credit that a refund's money has bought. `paid` is the whole payment, in Stripe's unit. */
async function bookRefund(ballast: Ballast, topUp: TopUpRecord, refund: Stripe.Refund, paid: number): Promise<void> {
  const { version } = await ballast.getAccount(topUp.account);
  if (await entryFor(ballast, refund.id)) return;
  const { amount, currency } = moneyOf(refund);
  // Two deliveries may overlap and choose different operations. With `if_version`, only one of them takes effect.
  const first = { id: `${refund.id}-${version}`, reference: refund.id, if_version: version };
  const second = { ...first, id: `${first.id}-spent` };
  const { grant } = await ballast.getEntry(topUp.last_sequence);
  if (!grant) {
    // The plain balance cannot forgive what is spent, so that becomes debt.
    await ballast.reverse(topUp.last_sequence, { amount, in_parts: true, ...first }).catch((error) => {
      if (!(error instanceof RefusedError)) throw error;
      return ballast.chargeback({ payment: topUp.id, amount, currency, ...second });
    });
    return;
  }
  // This ends the grant, and forgives what is spent.
  const endGrant = () => ballast.revokeGrant(topUp.id, { refund: amount, currency, ...second });
  const credit = (BigInt(topUp.amount_units) * BigInt(refund.amount)) / BigInt(paid);
  if (refund.amount === paid) await endGrant();
  else if (credit > 0) {
    await ballast.revokeGrant(topUp.id, { amount: decimal(credit, topUp.scale), ...first }).catch(async (error) => {
      if (!(error instanceof RefusedError)) throw error;
      const { left_units, held_units } = await ballast.getGrant(topUp.id);
      const kept = BigInt(left_units) + BigInt(held_units) - credit;
      if (kept > 0) throw new Error(`Holds have the credit of ${topUp.id}. Try again when they have ended.`, { cause: error });
      return endGrant();
    });
  }
}

/** Both events make the chargeback, because they may come in either order. */
async function bookDispute(ballast: Ballast, topUp: TopUpRecord, dispute: Stripe.Dispute): Promise<void> {
  const about = { payment: topUp.id, reference: dispute.id };
  // A dispute may include money that was refunded. It then takes what is left of the payment, if anything is.
  for (const terms of [{ ...moneyOf(dispute), id: dispute.id }, { id: `${dispute.id}-rest` }]) {
    if (await entryFor(ballast, dispute.id)) break;
    await ballast.chargeback({ ...about, ...terms }).catch((error) => {
      if (!(error instanceof ExceedsPaymentError)) throw error;
    });
  }
  const chargeback = await entryFor(ballast, dispute.id);
  if (chargeback && dispute.status === "won") await ballast.reverse(chargeback.sequence, { id: `${dispute.id}-won`, retry_refused: true });
}

/** Returns the entry that has booked a refund or a dispute, if there is one. */
async function entryFor(ballast: Ballast, reference: string) {
  const { entries, incomplete } = await ballast.find(reference);
  if (incomplete) throw new Error("A member lacks a part of the history. Try again.");
  return entries.find((entry) => entry.reference === reference);
}

function moneyOf({ amount, currency }: Stripe.Refund | Stripe.Dispute) {
  const decimals = stripeDecimals[currency.toUpperCase()];
  if (decimals === undefined) throw new Error(`Add the currency ${currency} to stripeDecimals.`);
  return { amount: decimal(BigInt(amount), decimals), currency: currency.toUpperCase() };
}

function decimal(units: bigint, scale: number): string {
  const digits = String(units).padStart(scale + 1, "0");
  return scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}
