// Stripe's records of payments, and the part of its API that reads them. All of it is invented,
// after Stripe's documents and the types of its library.
import { once } from "node:events";
import { createServer } from "node:http";
import { after } from "node:test";

const objects = [];

export async function listen(listener) {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  server.keepAliveTimeout = 0;
  after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

/** Lists are newest first. Their pages are short, so that a recipe must turn them. */
function list(isWanted, after) {
  const all = objects.filter(isWanted).reverse();
  const rest = all.slice(all.findIndex(({ id }) => id === after) + 1);
  return { object: "list", data: rest.slice(0, 2), has_more: rest.length > 2 };
}

export function read({ pathname, searchParams: query }) {
  const [, , kind, id, part] = pathname.split("/");
  const find = (id) => objects.find((object) => object.id === id);
  if (part === "lines") return find(id).lines;
  if (id) return query.has("expand[0]") ? { ...find(id), charge: find(find(id).charge) } : find(id);
  const [field, value] = query.has("charge") ? ["charge", query.get("charge")] : ["payment_intent", query.get("payment[payment_intent]")];
  return { url: pathname, ...list((object) => `${object.object}s` === kind && object[field] === value, query.get("starting_after")) };
}

export const stripeUrl = await listen((request, response) => {
  response.setHeader("Content-Type", "application/json").end(JSON.stringify(read(new URL(request.url, "http://stripe"))));
});

function add(object) {
  objects.push(object);
  return object;
}

const event = (type, object) => ({ id: `evt_${object.id}`, object: "event", type, data: { object: structuredClone(object) } });

/** A card payment. Each change returns the events that Stripe sends for it. Refunds and disputes count from 1. */
export class Payment {
  refunds = [];
  disputes = [];

  constructor(name) {
    this.name = name;
    this.paid = { payment_intent: `pi_${name}`, currency: "usd" };
    this.charge = add({ ...this.paid, id: `ch_${name}`, object: "charge", amount: 5000, amount_refunded: 0, metadata: {} });
    add({ id: `pi_${name}`, object: "payment_intent", metadata: this.charge.metadata });
  }

  /** Makes this the payment of a month of the plan basic. Returns the invoice and its line. */
  bill(tax) {
    const parent = { type: "subscription_item_details", subscription_item_details: { proration: false } };
    const taxes = tax ? [{ amount: tax, tax_behavior: "exclusive" }] : null;
    const line = { id: `il_${this.name}`, amount: 5000, taxes, discount_amounts: null, parent, pricing: { price_details: { price: "price_basic" } } };
    const totals = { currency: "usd", total: 5000 + tax, total_excluding_tax: 5000 };
    const lines = { object: "list", data: [line], has_more: false };
    const invoice = add({ id: `in_${this.name}`, object: "invoice", customer: this.name, ...totals, lines });
    add({ ...this.paid, id: `inpay_${this.name}`, object: "invoice_payment", invoice: invoice.id });
    return { invoice, line };
  }

  #add(list, prefix, fields) {
    list.push(add({ ...this.paid, id: `${prefix}${list.length + 1}_${this.name}`, charge: this.charge.id, metadata: {}, ...fields }));
    return list.at(-1);
  }

  refund(amount) {
    const refund = this.#add(this.refunds, "re", { object: "refund", amount, status: "succeeded" });
    this.charge.amount_refunded += amount;
    return [event("refund.created", refund), event("charge.refunded", this.charge)];
  }

  #undo(number, status) {
    const refund = Object.assign(this.refunds[number - 1], { status });
    this.charge.amount_refunded -= refund.amount;
    return [event("refund.updated", refund), ...(status === "failed" ? [event("refund.failed", refund)] : [])];
  }

  fail = (number) => this.#undo(number, "failed");
  cancel = (number) => this.#undo(number, "canceled");

  inquiry(amount = this.charge.amount) {
    return [event("charge.dispute.created", this.#add(this.disputes, "du", { object: "dispute", amount, status: "warning_needs_response" }))];
  }

  #change(number, status, type) {
    return [event(`charge.dispute.${type}`, Object.assign(this.disputes[number - 1], { status }))];
  }

  dispute = (amount) => (this.inquiry(amount), this.escalate(this.disputes.length));
  escalate = (number) => this.#change(number, "needs_response", "funds_withdrawn");
  win = (number) => this.#change(number, "won", "funds_reinstated");
  lose = (number) => this.#change(number, "lost", "closed");
  /** The dispute is lost, but Stripe returns the part that had been refunded. */
  reinstate = (number) => this.#change(number, "lost", "funds_reinstated");

  /** A person says what some money was for, and resends the event. */
  explain(object, plan_cents, other_cents) {
    Object.assign(object.metadata, { plan_cents, other_cents });
    return [event(object === this.charge ? "charge.refunded" : "charge.dispute.funds_withdrawn", object)];
  }
}
