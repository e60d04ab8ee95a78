// How requests travel in Node.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";
import { Ballast } from "ballastdb";
import { deadUrl, serve, until } from "./support.mjs";

test("requests bypass Node's own fetch, and share a connection", async (t) => {
  const [agents, sockets] = [new Set(), new Set()];
  const url = await serve(t, (incoming, outgoing) => {
    if (!incoming.headers["ballast-probe"]) sockets.add(incoming.socket);
    agents.add(incoming.headers["user-agent"].split("/")[0]);
    outgoing.end("{}");
  });
  const client = new Ballast({ url });
  for (let i = 0; i < 10; i++) await client.getClock();
  assert.deepEqual([...agents], ["ballastdb-node"]);
  assert.ok(sockets.size < 5, `${sockets.size} connections`); // a probe may take the connection
});

test("after a timeout, no try uses the idle connections, which may be silent too", async (t) => {
  const [old, waiting] = [new Set(), []];
  let silentTries = 0;
  const url = await serve(t, (incoming, outgoing) => {
    if (incoming.headers["ballast-probe"]) return;
    if (waiting.length < 20) waiting.push(outgoing) && old.add(incoming.socket);
    else if (old.has(incoming.socket)) silentTries++;
    else outgoing.end("{}");
  });
  const reads = Array.from({ length: 20 }, () => new Ballast({ url }).getClock());
  await until(() => waiting.length === 20);
  for (const outgoing of waiting) outgoing.end("{}");
  await Promise.all(reads);
  await new Ballast({ url, timeoutMs: 4000 }).getClock();
  assert.ok(silentTries <= 1, `${silentTries} tries`);
});

test("NODE_USE_ENV_PROXY sends requests through the proxy", async (t) => {
  const url = await deadUrl();
  const proxy = await serve(t, (incoming, outgoing) => outgoing.end(JSON.stringify({ time: incoming.url })));
  const env = { ...process.env, NODE_USE_ENV_PROXY: "1", http_proxy: proxy, no_proxy: "", NO_PROXY: "", BALLAST_URL: url };
  const program = 'new (require(".").Ballast)().getClock().then(({ time }) => console.log(time))';
  const { stdout } = await promisify(execFile)(process.execPath, ["-e", program], { env, cwd: new URL("..", import.meta.url) });
  assert.equal(stdout.trim(), `${url}/v1/clock`);
});
