// Gives the demo its customer, and moves the test clock to the present.
import { randomUUID } from "node:crypto";
import { saveCard, signUp, startAutoRecharge } from "../src/customers.ts";
import { authenticate, createKey } from "../src/keys.ts";
import { buyPack } from "../src/packs.ts";
import { subscribe } from "../src/plan.ts";
import { runAgent } from "../src/runs.ts";
import type { Services } from "../src/server.ts";
import { testCards } from "./cards.ts";

export const seededDays = 28;

const topics = ["Competitor prices", "Weekly market brief", "Supplier check", "Patent search", "Churn interviews", "Release notes"];
const runsByWeekday = [0, 2, 3, 2, 4, 2, 1];

/** For real cards. The customer has bought nothing and agreed to nothing, so her card is not charged. */
export async function seedNewCustomer({ ballast }: Services, card?: string) {
  const customer = `ada-${randomUUID().slice(0, 8)}`; // the processor remembers the orders of earlier starts
  await ballast.advanceClock({ by: `${seededDays}d` });
  await signUp(ballast, customer, "ada@example.com");
  if (card) await saveCard(ballast, customer, card);
  return { customer, secret: await createKey(ballast, customer, "Production", "4000", "1") };
}

/** For simulated cards. The customer has four weeks of runs and purchases. */
export async function seedHistory(services: Services) {
  const { ballast, store, steps } = services;
  const customer = "ada";
  await signUp(ballast, customer, "ada@example.com");
  await saveCard(ballast, customer, testCards[0]!);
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
  return { customer, secret: secrets[0]! };
}
