// Customers, their cards and their auto-recharge. A customer is an account in Ballast, and there is no other table.
import type { Ballast } from "ballastdb";
import { codes, currency, ledger, lowBalance, packLasts, type PackName, packs, planPriority, trial } from "./catalog.ts";
import { HttpError } from "./input.ts";
import { withLock } from "./lock.ts";
import { cardOf, readAutoRecharge } from "./payments.ts";

/** Is safe at every start, because a repeated id changes nothing. */
export async function setUpLedger(ballast: Ballast) {
  await ballast.createLedger(ledger, "credits", 0, { id: `ledger/${ledger}` }); // 0 decimal places
  for (const [name, code] of Object.entries(codes)) await ballast.nameCode(ledger, code, name);
}

/** A group takes effect as a whole, and only once for its id. So nobody gets a second trial. */
export async function signUp(ballast: Ballast, account: string, email: string) {
  await ballast.submitGroup(
    [
      { create_account: { account, ledger, labels: { email } } }, // a label can be erased, an id cannot
      { create_grant: { account, amount: trial.credits, free: true, priority: planPriority, expires_in: trial.lasts, warn: "3d" } },
      { set_low_balance: { account, threshold: lowBalance, ignore_holds: true } },
    ],
    { id: `sign-up/${account}` },
  );
}

/** `card` is the processor's name for a saved card, never the card's number. Auto-recharge gets it in the same group. */
export async function saveCard(ballast: Ballast, account: string, card: string) {
  await withLock(`purchase/${account}`, async () => {
    const [{ labels = {} }, recharge] = await Promise.all([ballast.getAccount(account), readAutoRecharge(ballast, account)]);
    const endsDecline = labels.plan === "declined" && labels.card !== card; // the decline was another card's
    const policy = recharge?.policy?.off === false ? [{ set_top_up_policy: { account, payment_reference: card, merge: true } }] : [];
    await ballast.submitGroup([{ set_labels: { account, labels: { card }, remove: endsDecline ? ["plan"] : [] } }, ...policy]);
  });
}

/**
 * Ballast calls auto-recharge a top-up policy. Build its terms here, and never pass on the
 * customer's JSON: `price` would let her choose the price, and `resume` would end a pause.
 */
export async function startAutoRecharge(ballast: Ballast, account: string, name: PackName, threshold: string, limit: string) {
  await withLock(`purchase/${account}`, async () => {
    const card = await cardOf(ballast, account);
    if ((await readAutoRecharge(ballast, account))?.paused) throw new HttpError(403, "A payment was refunded. Switch auto-recharge off first.");
    await ballast.setTopUpPolicy(account, {
      threshold,
      amount: packs[name].credits,
      price: packs[name].price,
      currency,
      expires_in: packLasts,
      count_cap: { limit: Number(limit), window: "30d" }, // this card's declines count, and new terms keep the count
      ignore_holds: true, // an estimate alone charges no card
      payment_reference: card,
    });
  });
}

/** This ends the pause after a refund: a customer who switches auto-recharge on again agrees to be charged. */
export async function stopAutoRecharge(ballast: Ballast, account: string) {
  await ballast.setTopUpPolicy(account, { off: true });
}
