// What the drivers for Node share. driver_test.go has the protocol.
import { readdirSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";

/**
 * @typedef {{host: string, port: number, seconds: number, once: boolean}} Settings
 * @typedef {{args?: string[], script?: string, keys?: string[], transaction?: string[][]}} Call
 * @typedef {{run: (call: Call) => Promise<unknown>, close: () => void}} Client
 */

/**
 * scripts has the path and the text of each script.
 * @type {[string, string][]}
 */
export const scripts = readdirSync("testdata")
  .filter((name) => name.endsWith(".lua"))
  .map((name) => [`testdata/${name}`, readFileSync(`testdata/${name}`, "utf8")]);

/**
 * serve answers requests until its input ends.
 * @param {(settings: Settings) => Client} connect
 * @param {Function} Refusal the library's class for errors that the server sent
 * @returns {Promise<never>}
 */
export async function serve(connect, Refusal) {
  /** @type {Map<number, Client>} */
  const clients = new Map();
  for await (const line of createInterface({ input: process.stdin })) {
    const { id, client, settings, call } = JSON.parse(line);
    if (settings) {
      clients.set(client, connect(settings));
    } else if (call) {
      clients.get(client).run(call)
        .then((value) => ({ value }))
        .catch((err) => (err instanceof Refusal ? { refused: err.message } : { lost: `${err}` }))
        .then((result) => console.log(JSON.stringify({ id, ...result })));
    } else {
      clients.get(client).close();
      clients.delete(client);
    }
  }
  process.exit();
}
