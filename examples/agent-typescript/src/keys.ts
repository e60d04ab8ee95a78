// API keys. A key is a subaccount: it spends its customer's credit, up to its own budget.
import { createHash, randomBytes } from "node:crypto";
import { type Ballast, UnknownAccountError } from "ballastdb";
import { mostKeys } from "./catalog.js";
import { HttpError } from "./input.js";

/** Every reader of Ballast sees account ids, so a key's id is only a hash of its secret. */
const idOf = (secret: string) => `key-${createHash("sha256").update(secret).digest("hex").slice(0, 32)}`;

/** Returns the key's secret, which is stored nowhere. The group keeps a key from existing without its budget. */
export async function createKey(ballast: Ballast, customer: string, name: string, budget: string): Promise<string> {
  if ((await listKeys(ballast, customer)).length >= mostKeys) throw new HttpError(400, `You have ${mostKeys} keys. Revoke one first.`);
  const secret = `sk_${randomBytes(24).toString("base64url")}`;
  const account = idOf(secret);
  await ballast.submitGroup([
    { create_account: { account, parent: customer, labels: { name, hint: secret.slice(-4) } } },
    { set_velocity: { account, calendar_caps: [{ period: "month", limit: budget, alert_percent: 80 }] } },
  ]);
  return secret;
}

export async function listKeys(ballast: Ballast, customer: string) {
  const keys = await ballast.listChildren(customer).toArray();
  return keys.filter((key) => !key.frozen);
}

/** Suspends the key, so that steps that are running are still charged. */
export async function revokeKey(ballast: Ballast, customer: string, id: string) {
  const keys = await listKeys(ballast, customer); // the server's token could suspend anybody's key
  if (!keys.some((key) => key.id === id)) throw new HttpError(404, "You have no such key.");
  await ballast.setFrozen(id, true, { suspended: true });
}

/** Returns the account to charge for a request with this secret. */
export async function authenticate(ballast: Ballast, secret: string): Promise<string> {
  const key = await ballast.getAccount(idOf(secret)).catch((error: unknown) => {
    if (!(error instanceof UnknownAccountError)) throw error;
  });
  if (!key || key.frozen) throw new HttpError(401, "This API key is wrong or revoked.");
  return key.id;
}
