// Follows the guide's connection for ioredis, which defines `redis`. 256 callers share it, and
// credit for some seconds. It prints the changes a second. The arguments are a mode and the seconds.
import { randomUUID } from "node:crypto";

const [mode, seconds] = process.argv.slice(2);
redis.defineCommand("creditOnce", {
  numberOfKeys: 2,
  lua: `local known = redis.call('GET', KEYS[2])
    if known then return tonumber(known) end
    local balance = redis.call('INCRBY', KEYS[1], ARGV[1])
    redis.call('SET', KEYS[2], balance, 'EX', 604800)
    return balance`,
});

/** @type {Promise<number> | undefined} */
let nextWait;

/** Returns one WAIT for all commands of this turn of the event loop. @returns {Promise<number>} */
function sharedWait() {
  nextWait ??= new Promise(setImmediate).then(() => {
    nextWait = undefined;
    return redis.wait(1, 0);
  });
  return nextWait;
}

/** @type {Record<string, (key: string, id: string) => Promise<unknown>>} */
const modes = {
  ballast: (key, id) => redis.incrby(`${key}?id=${id}`, 1),
  "wait-each": (key, id) => Promise.all([redis.creditOnce(key, id, 1), redis.wait(1, 0)]),
  "wait-shared": (key, id) => Promise.all([redis.creditOnce(key, id, 1), sharedWait()]),
};

const keys = Array.from({ length: 256 }, () => `balance:${randomUUID()}`);
await Promise.all(keys.map((key) => redis.setnx(key, 0)));
let done = 0;

/** @param {number} milliseconds @returns {Promise<number>} changes a second */
async function run(milliseconds) {
  const [before, began] = [done, performance.now()];
  await Promise.all(keys.map(async (key) => {
    for (; performance.now() - began < milliseconds; done++) await modes[mode](key, randomUUID());
  }));
  return ((done - before) * 1000) / (performance.now() - began);
}

await run(500); // warms up the compiler
const rate = await run(seconds * 1000);
const booked = (await redis.mget(keys)).reduce((sum, balance) => sum + Number(balance), 0);
if (booked !== done) throw new Error(`${done} credits were acknowledged, and ${booked} are booked`);
console.log(Math.round(rate));
redis.disconnect();
