// Redis with the same promise as Ballast: on disk and at a second server before the answer.
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import { createClient } from "redis";

/** Debits once for each id, never below zero, and remembers the answer for 7 days. It keeps no history. */
const debitScript = `
local known = redis.call('GET', KEYS[1])
if known then return tonumber(known) end
local left = -1
if tonumber(redis.call('GET', KEYS[2])) >= tonumber(ARGV[1]) then left = redis.call('DECRBY', KEYS[2], ARGV[1]) end
redis.call('SET', KEYS[1], left, 'EX', 604800)
return left`;

/** Makes the accounts, and returns two ways to debit one unit. */
export async function connectRedis(accounts, units, callers) {
  // The timer that node-redis sets for each command by default would only slow it down.
  const options = { url: process.env.REDIS_URL, socket: { tls: true, ca: readFileSync(process.env.REDIS_CA) }, commandOptions: { timeout: 0 } };
  const connect = () => createClient(options).on("error", () => {}).connect();
  const shared = await connect();
  await shared.mSet(accounts.map((account) => [account, String(units)]));
  const script = await shared.scriptLoad(debitScript);
  const own = await Promise.all(Array.from({ length: callers }, connect));

  async function debit(client, account, replicated) {
    const debited = client.evalSha(script, { keys: [`id:${randomUUID()}`, account], arguments: ["1"] });
    const [left, replicas] = await Promise.all([debited, replicated(client)]);
    if (left < 0 || replicas < 1) throw new Error(`${left} is left, and ${replicas} replicas have the debit.`);
  }
  const wait = (client) => client.wait(1, 10_000);
  // WAIT blocks its connection, so a tuned program sends one for all calls of a turn of the event loop.
  const nextWaits = new Map();
  function sharedWait(client) {
    if (!nextWaits.has(client)) nextWaits.set(client, nextTurn().then(() => (nextWaits.delete(client), wait(client))));
    return nextWaits.get(client);
  }

  return {
    version: /redis_version:(\S+)/.exec(await shared.info("server"))[1],
    balances: async () => (await shared.mGet(accounts)).map(Number),
    ways: {
      "node-redis, a connection for each caller": (account, caller) => debit(own[caller], account, wait),
      "node-redis, two connections, calls share a WAIT": (account, caller) => debit(own[caller % 2], account, sharedWait),
    },
  };
}
