// The work that a client does in the background must end by itself.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { Ballast } from "ballastdb";
import { runtime } from "../dist/runtime.js";

async function serve(t, handle) {
  const server = createServer(handle).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close().closeAllConnections());
  return { server, url: `http://127.0.0.1:${server.address().port}` };
}

function answer(outgoing, others) {
  outgoing.writeHead(200, { "Content-Type": "application/json", "Ballast-Other-Members": others }).end("{}");
}

test("a fallback that is out of reach does not keep the process alive", async (t) => {
  const silent = await serve(t, () => {});
  const own = await serve(t, (_, outgoing) => answer(outgoing, silent.url));
  const ballast = new Ballast({ url: own.url, timeoutMs: 1000 });
  await ballast.getAccount("ann");
  own.server.close().closeAllConnections();
  const ended = once(silent.server, "request").then(([, outgoing]) => once(outgoing, "close"));
  await assert.rejects(ballast.getAccount("ann"));
  const failedAt = performance.now();
  await ended;
  assert.ok(performance.now() - failedAt < 7000);
});

test("the answer to a late probe does not restart the checks of a closed client", async (t) => {
  const checks = [];
  const { setTimeout } = runtime;
  t.mock.method(runtime, "setTimeout", (run, ms) => (ms === 3000 ? checks.push(run) : setTimeout(run, ms)));
  const fetched = t.mock.method(globalThis, "fetch", async () => Response.json({}, { headers: { "Ballast-Other-Members": "" } }));
  const ballast = new Ballast({ url: "http://127.0.0.1:1" });
  await ballast.getAccount("ann");
  let answerProbe;
  fetched.mock.mockImplementationOnce(() => new Promise((resolve) => (answerProbe = resolve)));
  checks.pop()();
  await ballast.close();
  checks.length = 0;
  answerProbe(new Response("{}", { headers: { "Ballast-Other-Members": "" } }));
  await new Promise((resolve) => setTimeout(resolve, 100));
  assert.equal(checks.length, 0);
  await ballast.getAccount("ann");
  assert.equal(checks.length, 1);
});
