// Follows a connection of the guide, which defines `redis`, and `forWatch`, which returns a
// connection for WATCH. It makes the calls of overload_test.go.
import { createInterface } from "node:readline";

const isIoredis = "call" in redis;
let watching;

/** @type {Record<string, (key: string) => Promise<unknown>>} */
const calls = {
  read: (key) => redis.get(key),
  command: (key) => redis.incr(`${key}?id=${key}`),
  async pipeline(key) {
    const pipeline = isIoredis ? redis.pipeline() : redis.multi();
    for (const n of [1, 2, 3]) pipeline.incr(`${key}?id=${key}-${n}`).get(key);
    if (!isIoredis) return pipeline.execAsPipeline();
    for (const [error] of await pipeline.exec()) if (error) throw error;
  },
  transaction: (key) => redis.multi().incr(`${key}?id=${key}`).exec(),
  async watch(key) {
    watching = forWatch().on("error", () => {});
    if (!isIoredis) watching = await (await watching.connect()).acquire();
    await watching.watch(key);
  },
  async commit(key) {
    if ((await watching.multi().incr(`${key}?id=${key}`).exec()) === null) throw new Error("the account has changed");
  },
};

redis.removeAllListeners("error").on("error", () => {}); // each call gets its own error
for await (const line of createInterface({ input: process.stdin })) {
  const { id, call } = JSON.parse(line);
  calls[call.args[0]](call.args[1]).then(
    () => console.log(JSON.stringify({ id })),
    (error) => console.log(JSON.stringify({ id, refused: String(error) })),
  );
}
process.exit(0);
