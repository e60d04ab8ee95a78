// API keys. A key is a subaccount: it spends its customer's credit, up to its own budget.
import { createHash, randomBytes } from "node:crypto";
import { type Ballast, UnknownAccountError } from "ballastdb";
import { mostKeys } from "./catalog.ts";
import { HttpError } from "./input.ts";
import { withLock } from "./lock.ts";

/** Every reader of Ballast sees account ids, so a key's id is only a hash of its secret. */
const idOf = (secret: string) => `key-${createHash("sha256").update(secret).digest("hex").slice(0, 32)}`;

const monthly = (budget: string) => ({ calendar_caps: [{ period: "month", limit: budget, alert_percent: 80 }] });

/** A suspension ends a key, and still lets its running steps be charged. */
const revocation = (account: string) => ({ set_frozen: { account, frozen: true, suspended: true } });

/**
 * Returns the key's secret, which is stored nowhere. The group keeps a key from existing without its budget.
 * A repeated order means that the secret did not arrive, so the new key replaces that order's earlier key.
 */
export function createKey(ballast: Ballast, customer: string, name: string, budget: string, order: string): Promise<string> {
  return withLock(`keys/${customer}`, async () => {
    const keys = await activeKeys(ballast, customer);
    const unseen = keys.filter((key) => key.labels?.order === order);
    if (keys.length - unseen.length >= mostKeys) throw new HttpError(400, `You have ${mostKeys} keys. Revoke one first.`);
    const secret = `sk_${randomBytes(24).toString("base64url")}`;
    const account = idOf(secret);
    await ballast.submitGroup([
      { create_account: { account, parent: customer, labels: { name, hint: secret.slice(-4), order } } },
      { set_velocity: { account, ...monthly(budget) } },
      ...unseen.map(({ id }) => revocation(id)),
    ]);
    return secret;
  });
}

export async function setBudget(ballast: Ballast, customer: string, id: string, budget: string) {
  await checkOwner(ballast, customer, id);
  await ballast.setCaps(id, monthly(budget));
}

export async function revokeKey(ballast: Ballast, customer: string, id: string) {
  await checkOwner(ballast, customer, id);
  await ballast.submitGroup([revocation(id)]);
}

const activeKeys = async (ballast: Ballast, customer: string) => (await ballast.listChildren(customer).toArray()).filter((key) => !key.frozen);

/** The server's token could change anybody's key. */
async function checkOwner(ballast: Ballast, customer: string, id: string) {
  if (!(await activeKeys(ballast, customer)).some((key) => key.id === id)) throw new HttpError(404, "You have no such key.");
}

/** Returns the account to charge for a request with this secret. */
export async function authenticate(ballast: Ballast, secret: string): Promise<string> {
  const key = await ballast.getAccount(idOf(secret)).catch((error: unknown) => {
    if (!(error instanceof UnknownAccountError)) throw error;
  });
  if (!key || key.frozen) throw new HttpError(401, "This API key is wrong or revoked.");
  return key.id;
}
