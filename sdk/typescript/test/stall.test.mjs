// This test blocks the event loop, so it has its own process.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import "ballastdb";
import { Members } from "../dist/members.js";
import { runtime } from "../dist/runtime.js";

test("an answer that arrives while the process stalls is not a timeout", async (t) => {
  // The request's timeout begins only when the answer is sent, because a busy machine may stall earlier.
  const waitMs = 123_456;
  const { setLimit, setTimeout } = runtime;
  let timeOut;
  t.mock.method(runtime, "setLimit", (run, ms) => {
    if (ms === waitMs) timeOut = run;
    return setLimit(run, ms);
  });
  const stall = () => {
    setTimeout(timeOut, 1);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
  };
  const server = createServer((incoming, outgoing) => {
    outgoing.end("{}");
    if (incoming.url === "/stall") setImmediate(stall);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close().closeAllConnections());
  const members = new Members(`http://127.0.0.1:${server.address().port}`, () => undefined, 30_000);
  const reply = await members.send({ path: "/stall" }, { waitMs });
  assert.equal(reply.status, 200);
});
