// Gives the demo a customer with four weeks of history, by moving the test clock.
import { saveCard, signUp, startAutoRecharge } from "../src/customers.ts";
import { authenticate, createKey } from "../src/keys.ts";
import { buyPack } from "../src/packs.ts";
import { subscribe } from "../src/plan.ts";
import { runAgent } from "../src/runs.ts";
import type { Services } from "../src/server.ts";

export const seededDays = 28;

const topics = ["Competitor prices", "Weekly market brief", "Supplier check", "Patent search", "Churn interviews", "Release notes"];
const runsByWeekday = [0, 2, 3, 2, 4, 2, 1];

/** Returns the secret of one of the customer's keys. */
export async function seed(services: Services, customer: string, card: string): Promise<string> {
  const { ballast, store, steps } = services;
  await signUp(ballast, customer, `${customer}@example.com`);
  await saveCard(ballast, customer, card);
  const secrets = [await createKey(ballast, customer, "Production", "4000", "1"), await createKey(ballast, customer, "Staging", "1200", "2")];
  const keys = await Promise.all(secrets.map((secret) => authenticate(ballast, secret)));

  let runs = 0;
  for (let day = 1; day <= seededDays; day++) {
    const { time } = await ballast.advanceClock({ by: "1d" });
    if (day === 2) await buyPack(services, customer, "medium", 1);
    if (day === 20) await subscribe(services, customer);
    if (day === seededDays - 1) await buyPack(services, customer, "small", 2);
    for (let left = runsByWeekday[new Date(time).getUTCDay()]!; left > 0; left--) {
      const name = `${topics[++runs % topics.length]} #${runs}`;
      await runAgent(ballast, store, steps, { key: keys[runs % 4 === 0 ? 1 : 0]!, name, prompt: name });
    }
  }
  await startAutoRecharge(ballast, customer, "small", "250", "3");
  return secrets[0]!;
}
