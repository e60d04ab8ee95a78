import { type Ballast, type Entry, HistoryExpiredError, InvalidRequestError, NotFoundError, RefusedError } from "ballastdb";
import type Stripe from "stripe";
import {
  asDispute, asRefund, entriesOf, exact, giveBack, min, type Payment, places, returnable, returned, takeBack, type Way,
} from "./stripe-credit.ts";
import { stripeDecimals } from "./stripe.ts";

/** A payment that exceeds its pack's price by more than this has bought something else too. */
const highestTax = 0.3;

/** A repeat alone will never book the event. */
class ByHand extends Error {}

const isFinal = (error: unknown): error is Error =>
  [ByHand, RefusedError, InvalidRequestError, NotFoundError, HistoryExpiredError].some((kind) => error instanceof kind);

/** What a charge has bought. Numbers are in Stripe's unit. */
interface Sale {
  charge: Stripe.Charge;
  refunds: Stripe.Refund[];
  payment: Payment;
  /** Stripe's unit as exact money. */
  cent: bigint;
  /** The price of the credit. */
  net: number;
  /** The price with tax and other items. */
  total: number;
  /** A part of the total may be for something else than credit and its tax. */
  isMixed: boolean;
  /** The sale is a period of a subscription. A change of plan may have moved its money to another grant. */
  isPlan: boolean;
}

/**
 * Books the refunds and disputes of packs, plans and top-ups, and ignores all other events. Repeats are harmless.
 * If it throws, answer with status 500, so that Stripe sends the event again. If no repeat can help, it calls `tellPerson`.
 */
export async function bookReturn(
  ballast: Ballast, stripe: Stripe, event: Stripe.Event, tellPerson: (problem: string) => unknown = console.error,
): Promise<void> {
  const about = subjectOf(event);
  const id = about?.object === "charge" ? about.id : about?.charge;
  if (!about || !id) return;
  const cents = about.object === "charge" ? about.amount_refunded : about.amount;
  const facts = [event.type, format(cents, about.currency), `charge ${idOf(id)}`];
  try {
    const charge = await stripe.charges.retrieve(idOf(id)); // a repeated event lacks metadata that is new
    const pack = (await packOf(ballast, charge)) ?? (await topUpOf(ballast, charge));
    const { payment, invoice } = pack ? { payment: pack, invoice: undefined } : await onlyPeriodOf(ballast, stripe, charge);
    facts.push(`account ${payment.account}`);
    const sale = await saleOf(ballast, stripe, charge, payment, invoice);
    const all = await stripe.disputes.list({ charge: charge.id }).autoPagingToArray({ limit: 10_000 });
    // An inquiry moves no money. If the event is about a dispute, that dispute has.
    const disputes = all.filter(({ id, status }) => id === about.id || !/^(warning_|prevented)/.test(status)).reverse();
    if (about.object !== "refund") await followCharge(ballast, sale, disputes);
    if (about.object === "refund" || event.type === "charge.dispute.funds_reinstated") await checkFailedRefunds(ballast, sale, disputes, about.id);
  } catch (error) {
    if (!isFinal(error)) throw error;
    await tellPerson(`Stripe's event ${event.id} needs a person (${facts.join(", ")}). ${error.message}`);
  }
}

function subjectOf({ type, data }: Stripe.Event): Stripe.Charge | Stripe.Dispute | Stripe.Refund | undefined {
  if (type === "charge.refunded" || type === "refund.failed") return data.object;
  if (type === "charge.dispute.funds_withdrawn" || type === "charge.dispute.funds_reinstated") return data.object;
  return type === "refund.updated" && data.object.status === "canceled" ? data.object : undefined;
}

/** Books all that has happened to a payment, so the order of its events does not matter. */
async function followCharge(ballast: Ballast, sale: Sale, disputes: Stripe.Dispute[]): Promise<void> {
  // A dispute may include refunded money, and Stripe returns that part even if you lose.
  const rest = sale.charge.amount - sum(liveRefunds(sale));
  const errors: unknown[] = [];
  const goOn = (error: unknown) => errors.push(error); // a refund that waits must not hold up a dispute
  for (const won of disputes.filter(({ status }) => status === "won")) {
    await followWin(ballast, sale, won, Math.min(won.amount, rest)).catch(goOn);
  }
  await followRefunds(ballast, sale).catch(goOn);
  let earlier = 0;
  for (const dispute of disputes.filter(({ status }) => status !== "won")) {
    await followDispute(ballast, sale, dispute, Math.min(dispute.amount, rest - earlier), earlier).catch(goOn);
    earlier += dispute.amount;
  }
  if (errors.length > 0) throw errors.find((error) => !isFinal(error)) ?? errors[0];
  if (earlier > 0 && !(await Promise.all(disputes.map(({ id }) => returned(ballast, id)))).some(Boolean)) {
    throw new ByHand("The dispute takes no credit, so no chargeback protects the card. Switch the customer's top-ups off.");
  }
}

/** Asks for another refund only while the customer lacks the money, so that a repeated event does not pay twice. */
async function checkFailedRefunds(ballast: Ballast, sale: Sale, disputes: Stripe.Dispute[], subject: string): Promise<void> {
  if (sale.refunds.every(isLive)) return;
  const standing = disputes.filter(({ status }) => status !== "won");
  let booked = await returned(ballast, sale.charge.id);
  let rest = sale.charge.amount - sum(liveRefunds(sale));
  for (const dispute of standing) {
    const cents = Math.min(dispute.amount, rest);
    booked += await returned(ballast, dispute.id);
    if (cents > 0) booked -= shareOf(sale, [cents], dispute, "other_cents" in sale.charge.metadata);
    rest -= cents;
  }
  const owed = takenForFailedRefunds(sale, booked, 0);
  if (owed > 0n) {
    const money = format(Number(owed) / Number(sale.cent), sale.charge.currency);
    throw new ByHand(`A refund has failed. In all, credit for ${money} without tax is revoked and not paid back, so refund that money again.`);
  }
  const place = sale.refunds.findIndex(({ id }) => id === subject); // the list is newest first
  if (place >= 0 && standing.length === 0 && !sale.refunds.slice(0, place).some(isLive)) {
    throw new ByHand(`The refund ${subject} has failed, and no later refund has replaced it, so refund again.`);
  }
}

/** Books the sum of all refunds less what is booked, so a failed refund that is made again counts once. */
async function followRefunds(ballast: Ballast, sale: Sale): Promise<void> {
  const parts = liveRefunds(sale);
  if (parts.length === 0) return;
  await book(ballast, sale, shareOf(sale, parts, sale.charge), sale.charge.id, asRefund);
}

/** `earlier` is the money of the charge's older disputes that you have not won. */
async function followDispute(ballast: Ballast, sale: Sale, dispute: Stripe.Dispute, cents: number, earlier = 0): Promise<void> {
  if (cents <= 0 || (await entriesOf(ballast, `${dispute.id}-won`, "reversal")).length > 0) return;
  const share = shareOf(sale, [cents], dispute, "other_cents" in sale.charge.metadata);
  const refunded = await returned(ballast, sale.charge.id); // with refunds that have failed since
  const total = min(share - takenForFailedRefunds(sale, refunded, earlier), BigInt(sale.net) * sale.cent - refunded);
  // A part of a pack may have been revoked by hand.
  const most = sale.isPlan ? 0n : (await returnable(ballast, sale.payment)) + (await returned(ballast, dispute.id));
  await book(ballast, sale, most ? min(total, most) : total, dispute.id, asDispute);
}

/** A failed refund has taken credit and returned no money, so a dispute of that money must not take the credit again. */
function takenForFailedRefunds(sale: Sale, refunded: bigint, earlierDisputes: number): bigint {
  const parts = liveRefunds(sale);
  if (parts.length === sale.refunds.length) return 0n;
  const disputed = BigInt(Math.round((sale.net * earlierDisputes) / sale.total)) * sale.cent;
  return refunded - min(refunded, disputed + (parts.length > 0 ? shareOf(sale, parts, sale.charge) : 0n));
}

/** Makes the chargeback first, or a slow delivery of the dispute's first event could make it later. */
async function followWin(ballast: Ballast, sale: Sale, dispute: Stripe.Dispute, cents: number): Promise<void> {
  await followDispute(ballast, sale, dispute, cents).catch((error: unknown) => {
    if (!(error instanceof ByHand)) throw error;
  });
  await giveBack(ballast, dispute.id);
}

async function book(ballast: Ballast, { payment, charge, cent }: Sale, total: bigint, reference: string, way: Way): Promise<void> {
  const uncovered = await takeBack(ballast, payment, total, reference, way);
  const [part, whole] = [uncovered, total].map((money) => format(Number(money) / Number(cent), charge.currency));
  if (uncovered) throw new ByHand(`No grant covers ${part} of the ${whole} for ${reference}. The rest is booked.`);
}

/** Returns how much of some money that goes back has paid for credit. */
function shareOf({ net, total, cent, isMixed }: Sale, parts: number[], about: Stripe.Charge | Stripe.Dispute, isUnclear = false): bigint {
  const cents = sum(parts);
  isUnclear ||= cents < total && (isMixed || [cents, ...parts].includes(total - net));
  const { plan_cents: plan = "0", other_cents: other = "0" } = about.metadata ?? {};
  if (!isUnclear && plan === "0" && other === "0") return BigInt(Math.round((net * cents) / Math.max(total, cents))) * cent;
  const most = Math.min(net, cents);
  if (!/^\d+$/.test(plan + other) || Number(plan) + Number(other) !== cents || Number(plan) > most) {
    const remedy = `Set the metadata plan_cents and other_cents of ${about.id} to a sum of ${cents}`;
    throw new ByHand(`${remedy}, with plan_cents from 0 to ${most}. Then resend the event.`);
  }
  return BigInt(plan) * cent;
}

async function saleOf(ballast: Ballast, stripe: Stripe, charge: Stripe.Charge, payment: Payment, invoice?: Stripe.Invoice): Promise<Sale> {
  const { id } = charge;
  const refunds = await stripe.refunds.list({ charge: id }).autoPagingToArray({ limit: 10_000 });
  const currency = payment.currency || (await ballast.listLedgers()).find(({ name }) => name === payment.ledger)?.asset;
  if (currency?.toLowerCase() !== charge.currency) throw new ByHand(`${id} is in another currency than its credit. Book it by hand.`);
  const decimals = stripeDecimals[currency.toUpperCase()];
  if (decimals === undefined) throw new Error(`Add the currency ${currency} to stripeDecimals.`);
  const cent = 10n ** BigInt(places - decimals);
  const [net, total] = [Number(exact(payment.price ?? payment.amount) / cent), invoice?.total ?? charge.amount];
  if (invoice && net > (invoice.total_excluding_tax ?? 0)) {
    throw new ByHand(`The invoice ${invoice.id} is for less than its grant's price. Book the event by hand.`);
  }
  if (!invoice && !charge.metadata.ballast_grant && total > net && (await periodsOf(ballast, stripe, charge)).length > 0) {
    throw new ByHand(`${id} is about both a pack and a subscription. Book it by hand.`);
  }
  const isMixed = invoice ? net !== invoice.total_excluding_tax : await hasMoreThanTax(ballast, payment, net, total);
  return { charge, refunds, payment, cent, net, total, isMixed, isPlan: Boolean(invoice) };
}

/** An imported pack has only the price of what was left, so the rest of its payment is not all tax. */
async function hasMoreThanTax(ballast: Ballast, pack: Payment, net: number, total: number): Promise<boolean> {
  return total > net && (total > net * (1 + highestTax) || Boolean((await ballast.getEntry(pack.first_sequence)).opening_balance));
}

async function packOf(ballast: Ballast, charge: Stripe.Charge): Promise<Payment | undefined> {
  if (charge.metadata.ballast_grant) return ballast.getGrant(charge.metadata.ballast_grant);
  return ballast.getGrant(idOf(charge.payment_intent ?? charge)).catch((error: unknown) => {
    if (!(error instanceof NotFoundError)) throw error;
    return undefined;
  });
}

/** Returns the top-up that a charge has paid, or the grant that the top-up has bought. */
async function topUpOf(ballast: Ballast, charge: Stripe.Charge): Promise<Payment | undefined> {
  const [settled] = await entriesOf(ballast, idOf(charge.payment_intent ?? charge), "top_up_succeeded");
  const id = settled?.top_up?.id ?? charge.metadata.ballast_top_up; // a charge has its PaymentIntent's metadata
  if (!id) return undefined;
  const topUp = await ballast.getTopUp(id);
  if (topUp.state === "open") throw new Error(`The top-up ${id} is open, so it has no credit to take back yet.`);
  if (topUp.state !== "succeeded") throw new ByHand(`The top-up ${id} of the account ${topUp.account} has ended as ${topUp.state}.`);
  return (await ballast.getEntry(topUp.last_sequence)).grant ? ballast.getGrant(id) : topUp;
}

/** Returns the entries of the grants whose reference is the invoice that a charge has paid. */
async function periodsOf(ballast: Ballast, stripe: Stripe, { payment_intent }: Stripe.Charge): Promise<Entry[]> {
  if (!payment_intent) return [];
  const { data: [paid] } = await stripe.invoicePayments.list({ payment: { type: "payment_intent", payment_intent: idOf(payment_intent) } });
  return paid ? entriesOf(ballast, idOf(paid.invoice), "grant_created") : [];
}

async function onlyPeriodOf(ballast: Ballast, stripe: Stripe, charge: Stripe.Charge): Promise<{ payment: Payment; invoice: Stripe.Invoice }> {
  const [sold, ...more] = await periodsOf(ballast, stripe, charge);
  if (!sold?.grant || more.length > 0) {
    const remedy = "If it has bought credit, set its metadata ballast_grant to the grant's id, and resend the event.";
    throw new ByHand(`${charge.id} has paid for no top-up, no pack and no single period of a plan. ${remedy}`);
  }
  return { payment: await ballast.getGrant(sold.grant.id), invoice: await stripe.invoices.retrieve(sold.reference) };
}

function format(cents: number, currency: string): string {
  const code = currency.toUpperCase();
  const decimals = stripeDecimals[code];
  return decimals === undefined ? `${cents} minor units of ${code}` : `${(cents / 10 ** decimals).toFixed(decimals)} ${code}`;
}

const isLive = ({ status }: Stripe.Refund): boolean => status !== "failed" && status !== "canceled";

const liveRefunds = ({ refunds }: Sale): number[] => refunds.filter(isLive).map(({ amount }) => amount);

const sum = (numbers: number[]): number => numbers.reduce((a, b) => a + b, 0);

const idOf = (object: string | { id: string }): string => (typeof object === "string" ? object : object.id);
