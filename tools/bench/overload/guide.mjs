// Follows the guide's code, which defines `redis` and `limited`. libraries.go describes its input and output.
import { createInterface } from "node:readline";

const account = process.argv[1];

/** @type {(number: string) => Promise<unknown>} */
function debit(number) {
  const key = `${account}?id=call-${number}`;
  return limited(() => (redis.decrby ? redis.decrby(key, 1) : redis.decrBy(key, 1)));
}

/** @type {string[]} */
const lines = [];

/** @type {(line: string) => void} */
function print(line) {
  if (lines.push(line) === 1) setImmediate(() => console.log(lines.splice(0).join("\n")));
}

Error.stackTraceLimit = 0; // the stacks of so many errors would overload this program
redis.removeAllListeners("error").on("error", () => {}); // each call gets its own error
createInterface(process.stdin).on("line", (number) =>
  debit(number).then(
    () => print(number),
    (error) => print(`${number} ${error.message}`),
  ),
);
print("ready");
