// A client in a function that is frozen between requests.
import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import fs, { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { AuthenticationError, Ballast, UnknownEntryError } from "ballastdb";
import { sha256 } from "../dist/sha256.js";
import { available, cluster, funded, proxy, until } from "./support.mjs";

/** Returns a client whose calls fail while `state.isAway`, and its reported losses. */
async function failing(t, options, status = 401, code = "unauthenticated") {
  if (!process.emitWarning.mock) t.mock.method(process, "emitWarning", () => {}); // a second mock would outlast the test
  const [state, losses] = [{ isAway: false }, []];
  const { url } = await proxy(t, (x) => (state.isAway ? x.problem(status, code) : x.pass()));
  const onUncharged = (charge) => nextTurn().then(() => losses.push(charge.uncharged));
  const client = new Ballast({ url, onUncharged, ...options });
  return { client, state, losses };
}

function setVariable(t, name, value) {
  process.env[name] = value;
  t.after(() => delete process.env[name]);
}

test("a serverless client reports a charge without an answer, and then throws", async (t) => {
  const [account, { client, state, losses }] = [await funded(), await failing(t, { serverless: true })];
  await client.hold(account, "1.00", async (hold) => {
    state.isAway = true;
    await assert.rejects(hold.charge("0.40"), AuthenticationError);
    assert.deepEqual(losses, ["0.40"]);
    await assert.rejects(client.charge(account, "0.05"), AuthenticationError);
    assert.deepEqual(client.chargeStats(), { pending: 0, oldestSeconds: 0, uncharged: 2 });
    state.isAway = false;
    assert.equal((await hold.charge("0.40")).error, undefined);
  });
  await assert.rejects(client.queueRefund("not-yet-charged"), UnknownEntryError);
  assert.equal(await available(account), "99.60");
});

test("a serverless meter does not close quietly in an outage", async (t) => {
  const [account, { client, state, losses }] = [await funded(), await failing(t, { serverless: true, timeoutMs: 2000 }, 503, "unavailable")];
  let meter;
  await until(async () => (meter = await client.meter(account, "1.00").catch(() => {}))); // the hold may miss the short timeout
  await meter.add("0.25");
  state.isAway = true;
  await assert.rejects(meter.close(), { code: /unavailable|outcome_unknown/ });
  assert.deepEqual(losses, ["0.25"]);
});

/** Reports whether a new client throws for a charge that gets no answer. */
async function isServerless(t, options) {
  const { client, state } = await failing(t, options);
  state.isAway = true;
  const thrown = await client.charge("alice", "0.01").catch((error) => error);
  await client.close();
  return thrown instanceof AuthenticationError;
}

test("a client on a platform for functions is serverless, unless its directory lasts", async (t) => {
  const throws = (options) => isServerless(t, options);
  const lasting = mkdtempSync("/var/tmp/ballast-");
  t.after(() => rmSync(lasting, { recursive: true }));
  assert.equal(await throws(), false);
  setVariable(t, "AWS_LAMBDA_FUNCTION_NAME", "shop");
  assert.equal(await throws(), true);
  assert.equal(await throws({ chargesDir: "/tmp/charges", billLater: "1.00" }), true);
  assert.equal(await throws({ chargesDir: lasting }), false);
  assert.equal(await throws({ serverless: false }), false);
  setVariable(t, "BALLAST_SERVERLESS", "0");
  assert.equal(await throws(), false);
  setVariable(t, "BALLAST_SERVERLESS", "yes");
  assert.throws(() => new Ballast({ url: cluster.url }), /expected 0 or 1/);
});

for (const [variable, mount, serverless, warns] of [
  ["FUNCTION_TARGET", "/other nfs4", true, true],
  ["FUNCTION_TARGET", "/my\\040charges tmpfs", true, true],
  ["FUNCTION_TARGET", "/my\\040charges nfs4", false, true],
  ["K_SERVICE", "/other nfs4", false, true],
  ["K_SERVICE", "/my\\040charges nfs4", false, false],
  ["CLOUD_RUN_JOB", "/other nfs4", false, true],
  ["ANY_SERVER", "/other nfs4", false, false],
]) {
  test(`a function keeps charges only on a volume: ${variable} with ${mount}`, async (t) => {
    const home = realpathSync(mkdtempSync("/var/tmp/ballast-"));
    t.after(() => rmSync(home, { recursive: true }));
    const read = fs.readFileSync;
    const table = `none / ext4 rw\nnone ${home}${mount} rw\n`;
    t.mock.method(fs, "readFileSync", (path, ...rest) => (path === "/proc/self/mounts" ? table : read(path, ...rest)));
    setVariable(t, variable, "shop");
    assert.equal(await isServerless(t, { chargesDir: `${home}/my charges` }), serverless);
    assert.equal(process.emitWarning.mock.calls.some((call) => /serverless/i.test(call.arguments[0])), warns);
  });
}

for (const mark of ["EdgeRuntime", "Netlify", "DENO_DEPLOYMENT_ID", "AnyServer"]) {
  test(`Deno is serverless only in an edge function: ${mark}`, async (t) => {
    const get = (name) => (name === mark ? "shop" : assert.fail("Deno denies access to this variable"));
    Object.assign(globalThis, { Deno: { env: { get } }, [mark]: {} });
    t.after(() => ["Deno", mark].forEach((name) => delete globalThis[name]));
    assert.equal(await isServerless(t), mark !== "AnyServer");
  });
}

test("the portable SHA-256 agrees with Node's", () => {
  for (const length of [...Array(200).keys(), 100_000]) {
    const bytes = randomBytes(length);
    assert.deepEqual(Buffer.from(sha256(bytes)), createHash("sha256").update(bytes).digest(), bytes.toString("hex"));
  }
});
