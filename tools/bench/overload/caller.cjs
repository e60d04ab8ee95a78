// Makes the calls of `ballastbench overload` with three clients. libraries.go describes its input and output.
const { Ballast } = require(process.env.BALLAST_LIBRARY);

const [debits, account, timeout, ...urls] = process.argv.slice(1);
const clients = Array.from({ length: 3 }, () => new Ballast({ url: urls.join(), timeoutMs: Number(timeout) }));
const amount = "0.000001";
const group = Array(Number(debits)).fill({ debit: { account, amount } });

/** @type {(client: Ballast) => Promise<unknown>} */
const call = (client) => (group.length > 1 ? client.submitGroup(group) : client.debit(account, amount));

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
    call(clients[Number(number) % clients.length]).then(
      () => print(number),
      (error) => print(`${number} ${error.code ?? error.name}`),
    ),
  );
print("ready");
