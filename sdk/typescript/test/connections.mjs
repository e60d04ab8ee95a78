// How requests travel in Node.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { createSecureServer } from "node:http2";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { Ballast } from "ballastdb";
import { deadUrl, newDir, serve, until } from "./support.mjs";

const run = promisify(execFile);

/** Reads the clock in a new process, and returns the time that the server has named. */
async function readClock(variables, prelude = "") {
  const program = `${prelude}; new (require(".").Ballast)().getClock().then(({ time }) => console.log(time))`;
  const { stdout } = await run(process.execPath, ["-e", program], { env: { ...process.env, ...variables }, cwd: new URL("..", import.meta.url) });
  return stdout.trim();
}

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
  const variables = { NODE_USE_ENV_PROXY: "1", http_proxy: proxy, no_proxy: "", NO_PROXY: "", BALLAST_URL: url };
  assert.equal(await readClock(variables), `${url}/v1/clock`);
});

test("a balancer that offers HTTP/2 gets HTTP/1.1, also through a program's own fetch", async (t) => {
  const [key, cert] = ["key", "cert"].map((name) => join(newDir(t), name));
  const request = "req -x509 -newkey ed25519 -nodes -subj /CN=balancer -addext subjectAltName=IP:127.0.0.1";
  await run("openssl", [...request.split(" "), "-keyout", key, "-out", cert]);
  const answer = ({ httpVersion, headers }, outgoing) => outgoing.end(JSON.stringify({ time: `${httpVersion} ${headers.via}` }));
  const server = createSecureServer({ key: readFileSync(key), cert: readFileSync(cert), allowHTTP1: true }, answer).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close());
  const variables = { NODE_EXTRA_CA_CERTS: cert, BALLAST_URL: `https://127.0.0.1:${server.address().port}` };
  const ownFetch = 'const inner = fetch; fetch = (url, init) => inner(url, { ...init, headers: { ...init.headers, via: "own" } })';
  assert.deepEqual([await readClock(variables), await readClock(variables, ownFetch)], ["1.1 undefined", "1.1 own"]);
});

test("time limits work under a test's fake timers", async (t) => {
  let requests = 0;
  const url = await serve(t, (incoming, outgoing) => {
    if (!incoming.headers["ballast-probe"] && ++requests > 1) outgoing.end('{"time":"answered"}'); // only a time limit ends the first try
  });
  const program = `
    const { Ballast } = require(".");
    require("node:test").mock.timers.enable();
    new Ballast({ url: "${url}", timeoutMs: 6000 }).getClock().then(({ time }) => console.log(time))`;
  const { stdout } = await run(process.execPath, ["-e", program], { cwd: new URL("..", import.meta.url), timeout: 15_000 });
  assert.equal(stdout.trim(), "answered");
});

test("a program ends although a member behind its proxy never finishes the TLS handshake", async (t) => {
  let tunnels = 0;
  const proxy = createServer().listen(0, "127.0.0.1");
  proxy.on("connect", (_, socket) => {
    tunnels++;
    t.after(() => socket.destroy());
    socket.on("error", () => {}).write("HTTP/1.1 200 OK\r\n\r\n");
  });
  await once(proxy, "listening");
  t.after(() => proxy.close());
  const env = { ...process.env, NODE_USE_ENV_PROXY: "1", https_proxy: `http://127.0.0.1:${proxy.address().port}`, no_proxy: "", NO_PROXY: "" };
  const options = JSON.stringify({ url: (await deadUrl()).replace("http", "https"), timeoutMs: 2000 });
  const program = `new (require(".").Ballast)(${options}).getClock().catch(({ name }) => console.log(name))`;
  const { stdout } = await run(process.execPath, ["-e", program], { env, cwd: new URL("..", import.meta.url), timeout: 20_000 });
  assert.deepEqual([stdout.trim(), tunnels > 0], ["UnavailableError", true]);
});
