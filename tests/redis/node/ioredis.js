// Drives ioredis, with the socket timeout that many programs set.
import { Redis, ReplyError } from "ioredis";
import { scripts, serve } from "./driver.js";

/**
 * @param {import("./driver.js").Settings} settings
 * @returns {import("./driver.js").Client}
 */
function connect({ host, port, seconds, once }) {
  const client = new Redis({
    host,
    port,
    socketTimeout: seconds * 1000,
    retryStrategy: () => 50,
    ...(once && { autoResendUnfulfilledCommands: false, maxRetriesPerRequest: 0 }),
  });
  client.on("error", () => {}); // each call gets its own error
  for (const [path, lua] of scripts) client.defineCommand(path, { lua });
  return {
    async run({ args = [], script, keys, transaction }) {
      if (script) return client[script](keys.length, ...keys, ...args);
      if (!transaction) return client.call(...args);
      const multi = client.multi();
      for (const command of transaction) multi.call(...command);
      return (await multi.exec()).map(([err, value]) => err?.message ?? value);
    },
    close: () => client.disconnect(),
  };
}

await serve(connect, ReplyError);
