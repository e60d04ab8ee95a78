// Follows the guide's code, which defines `redis` and `limited`, and makes the calls of driver_test.go.
import { createInterface } from "node:readline";

/** @type {(args: string[]) => Promise<unknown>} */
const send = (args) => (redis.call ? redis.call(...args) : redis.sendCommand(false, args));

redis.removeAllListeners("error").on("error", () => {}); // each call gets its own error
for await (const line of createInterface({ input: process.stdin })) {
  const { id, call } = JSON.parse(line);
  limited(() => send(call.args)).then(
    (value) => console.log(JSON.stringify({ id, value })),
    (error) => console.log(JSON.stringify({ id, lost: String(error) })),
  );
}
process.exit(0);
