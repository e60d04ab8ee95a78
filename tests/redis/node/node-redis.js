// Drives node-redis, with the socket timeout that many programs set. It has no retries.
import { defineScript, ErrorReply, RedisClient } from "redis";
import { scripts, serve } from "./driver.js";

const defined = Object.fromEntries(scripts.map(([path, text]) => [path, defineScript({
  SCRIPT: text,
  parseCommand(parser, /** @type {string[]} */ keys, /** @type {string[]} */ args) {
    parser.pushKeysLength(keys);
    parser.push(...args);
  },
})]));

// The library's createClient does the same, but builds a class for each address, which is slow.
const createClient = RedisClient.factory({ scripts: defined });

/**
 * @param {import("./driver.js").Settings} settings
 * @returns {import("./driver.js").Client}
 */
function connect({ host, port, seconds }) {
  const socket = { host, port, socketTimeout: seconds * 1000, reconnectStrategy: () => 50 };
  const client = createClient({ socket });
  client.on("error", () => {}); // each call gets its own error
  let connected;
  return {
    async run({ args = [], script, keys, transaction }) {
      await (connected ??= client.connect());
      if (script) return client[script](keys, args);
      if (!transaction) return client.sendCommand(args);
      const multi = client.multi();
      for (const command of transaction) multi.addCommand(command);
      return multi.exec();
    },
    close: () => client.isOpen && client.destroy(),
  };
}

await serve(connect, ErrorReply);
