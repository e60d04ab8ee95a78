// Makes the calls of `ballastbench overload` with three clients. libraries.go describes its input and output.
const { Ballast } = require("./sdk/typescript");

const [account, timeout, ...urls] = process.argv.slice(1);
const clients = Array.from({ length: 3 }, () => new Ballast({ url: urls.join(), timeoutMs: Number(timeout) }));

/** @type {string[]} */
const lines = [];

/**
 * Prints all lines of one turn of the event loop together.
 * @param {string} line
 * @returns {void}
 */
function print(line) {
  if (lines.push(line) === 1) setImmediate(() => console.log(lines.splice(0).join("\n")));
}

require("node:readline")
  .createInterface(process.stdin)
  .on("line", (number) =>
    clients[Number(number) % clients.length].debit(account, "0.000001").then(
      () => print(number),
      (error) => print(`${number} ${error.code ?? error.name}`),
    ),
  );
print("ready");
