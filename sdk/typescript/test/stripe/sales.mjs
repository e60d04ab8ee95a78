// The ways in which a customer buys credit. Each sells 100.00 of credit for 50.00, unless it says
// otherwise. The credit of a top-up without a price is its money, so that is 50.00.

const priced = { price: "50.00", currency: "USD" };

async function pack({ ballast, account, payment }, cents = 5000, terms = {}) {
  payment.charge.amount = cents;
  await ballast.createGrant(account, "100.00", { ...priced, expires_in: "365d", id: payment.charge.payment_intent, ...terms });
}

/** Sells a grant for an invoice, as billing.py does. */
async function plan({ ballast, account, payment }, tax = 0) {
  const { invoice, line } = payment.bill(tax);
  payment.charge.amount += tax;
  await ballast.createGrant(account, "100.00", { ...priced, expires_in: "34d", id: line.id, reference: invoice.id });
}

async function openTopUp(customer, terms = { amount: "100.00", ...priced }) {
  const { ballast, account, payment } = customer;
  customer.bought = Number(terms.amount);
  await ballast.setTopUpPolicy(account, { threshold: "1.00", count_cap: { limit: 1, window: "30d" }, ...terms });
  payment.charge.metadata.ballast_top_up = (await ballast.getTopUpPolicy(account)).open_top_up;
}

export function settle({ ballast, payment: { charge } }, outcome) {
  return ballast.settleTopUp(charge.metadata.ballast_top_up, outcome, { reference: charge.payment_intent });
}

const topUp = (terms) => (customer) => openTopUp(customer, terms).then(() => settle(customer, "succeeded"));

export const sales = {
  pack,
  "pack with tax": (customer) => pack(customer, 5950),
  "pack in a basket": (customer) => pack(customer, 9000),
  "pack in euros": (customer) => pack(customer, 5000, { currency: "EUR" }),
  "pack with a plan": (customer) => plan(customer).then(() => pack(customer, 10000)),
  "pack that starts later": (customer) => pack(customer, 5000, { starts_at: "2027-02-01T00:00:00Z" }),
  // It was 120.00 for 60.00, and a sixth was spent before the import.
  "imported pack": (customer) => pack(customer, 6000, { opening_balance: true }),
  plan,
  "plan with tax": (customer) => plan(customer, 950),
  async allowance({ ballast, account, payment }) {
    await ballast.setAllowance(account, { amount: "100.00", every: "month", ...priced });
    payment.charge.metadata.ballast_grant = (await ballast.listGrants(account).toArray())[0].id;
  },
  "top-up": topUp(),
  "expiring top-up": topUp({ amount: "50.00", expires_in: "30d" }),
  "cash top-up": topUp({ amount: "50.00" }),
  "open top-up": openTopUp,
  unknown() {},
};
