// npm start: a cluster, the product, a customer, and a prompt for your staff's commands.
import { createInterface } from "node:readline";
import { startCluster } from "ballastdb/testing";
import { bookDispute, resume, suspend, unsuspend } from "../src/support.ts";
import { startProduct } from "./product.ts";
import { seededDays, seedHistory, seedNewCustomer } from "./seed.ts";

const cluster = await startCluster({ clock: new Date(Date.now() - seededDays * 24 * 60 * 60 * 1000) });
const { ballast } = cluster;
const product = await startProduct(ballast, cluster.endpoints, {
  port: Number(process.env.PORT ?? 3000),
  log: console.log,
});
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void product.stop().then(cluster.stop).then(() => process.exit()));
const { customer, secret } = await (product.hasRealCards ? seedNewCustomer(product.services, process.env.CARD) : seedHistory(product.services));

console.log(`
Ada's billing page:  ${product.url}${product.linkFor(customer)}
Your staff's console: ${await product.consoleLink("anna")}
  This link works once, within 10 minutes. For a new link, type: console anna

Run the agent with Ada's key:
  curl ${product.url}/v1/runs -H 'Authorization: Bearer ${secret}' \\
    -H 'Content-Type: application/json' -d '{"name": "My first run", "prompt": "Who sells e-bikes?"}'

Type here: suspend ${customer}, unsuspend ${customer}, dispute ${product.hasRealCards ? "PAYMENT" : "pay_1"}, resume ${customer}, or advance 30d.
Ctrl-C stops everything, and deletes the data.
`);

const commands = new Map<string, (argument: string) => Promise<unknown>>([
  ["suspend", (customer) => suspend(ballast, customer)],
  ["unsuspend", (customer) => unsuspend(ballast, customer)],
  ["dispute", (payment) => bookDispute(ballast, payment)],
  ["resume", (customer) => resume(ballast, customer)],
  ["console", (user) => product.consoleLink(user).then(console.log)],
  ["advance", (by) => product.advance(by)],
]);

for await (const line of createInterface(process.stdin)) {
  const [name = "", argument] = line.trim().split(/\s+/);
  const command = commands.get(name);
  if (command && argument) console.log(await command(argument).then(() => "Done.", String));
  else console.log(`Type one of ${[...commands.keys()].join(", ")}, and its argument.`);
}
