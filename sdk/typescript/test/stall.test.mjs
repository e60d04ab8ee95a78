// This test blocks the event loop, so it has its own process.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import "ballastdb";
import { Members } from "../dist/members.js";

test("an answer that arrives while the process stalls is not a timeout", async (t) => {
  const server = createServer((incoming, outgoing) => {
    outgoing.end("{}");
    if (incoming.url === "/stall") setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close().closeAllConnections());
  const members = new Members(`http://127.0.0.1:${server.address().port}`, () => undefined, 30_000);
  let reply;
  // A busy machine may stall before the answer is sent.
  for (let i = 0; i < 20 && !reply?.status; i++) reply = await members.send({ path: "/stall" }, { waitMs: 300 });
  assert.equal(reply.status, 200);
});
