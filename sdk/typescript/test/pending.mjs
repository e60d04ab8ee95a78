// A charge that has no answer is on a disk, or its call throws.
import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import fs, { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Ballast, PendingChargeError } from "ballastdb";
import { sha256 } from "../dist/sha256.js";
import { available, ballast, funded, newDir, proxy, until } from "./support.mjs";

/** Returns a client whose calls fail while `state.isAway`, and its reported losses. */
async function failing(t, options, status = 401, code = "unauthenticated") {
  if (!process.emitWarning.mock) t.mock.method(process, "emitWarning", () => {}); // a second mock would outlast the test
  const [state, losses] = [{ isAway: false }, []];
  const { url } = await proxy(t, (x) => (state.isAway ? x.problem(status, code) : x.pass()));
  const onUncharged = (charge) => nextTurn().then(() => losses.push(charge.uncharged));
  const client = new Ballast({ url, onUncharged, ...options });
  t.after(() => client.close());
  return { client, state, losses };
}

function setVariable(t, name, value) {
  process.env[name] = value;
  t.after(() => delete process.env[name]);
}

test("a charge whose error is caught in the hold's function is still sent", async (t) => {
  const [account, { client, state, losses }] = [await funded(), await failing(t)];
  const work = (hold) => {
    state.isAway = true;
    return hold.charge("0.40").catch((thrown) => thrown);
  };
  const error = await client.hold(account, "1.00", work, { id: account });
  assert.ok(error instanceof PendingChargeError);
  assert.match(error.message, /If you deliver the work, store the request for repeatCharge, and never give it a new id/);
  assert.deepEqual([error.id, losses], [account, ["0.40"]]);
  state.isAway = false;
  await until(async () => (await available(account)) === "99.60");
  assert.equal((await ballast.repeatCharge(error.request)).error, undefined);
  assert.deepEqual([await available(account), (await ballast.getHold(account)).state], ["99.60", "captured"]);
});

test("a charge whose error leaves the hold's function is no loss, and is sent only by repeatCharge", async (t) => {
  const [account, { client, state, losses }] = [await funded(), await failing(t)];
  const work = (hold) => {
    state.isAway = true;
    return hold.charge("0.40");
  };
  const error = await client.hold(account, "1.00", work).catch((thrown) => thrown);
  assert.ok(error instanceof PendingChargeError);
  state.isAway = false;
  await client.close(); // it would make a last try
  assert.deepEqual([(await ballast.getAccount(account)).posted, losses], ["100.00", []]);
  await client.repeatCharge(error.request);
  assert.equal(await available(account), "99.60");
});

for (const [name, wrap] of Object.entries({
  "a cause": (cause) => new Error("the tool failed", { cause }),
  "a part of an AggregateError": (error) => new AggregateError([error]),
  "a suppressed error": (error) => new SuppressedError(new Error("the disposal failed"), error),
})) {
  test(`a charge is sent no more if its error leaves the hold's function as ${name}`, async (t) => {
    const [account, { client, state, losses }] = [await funded(), await failing(t)];
    const work = (hold) => {
      state.isAway = true;
      return hold.charge("0.40").catch((error) => Promise.reject(wrap(error)));
    };
    await assert.rejects(client.hold(account, "1.00", work));
    state.isAway = false;
    await client.close();
    assert.deepEqual([(await ballast.getAccount(account)).posted, losses], ["100.00", []]);
  });
}

test("a charge that comes after the hold's function is reported at once", async (t) => {
  const [account, { client, state, losses }] = [await funded(), await failing(t)];
  const ended = await client.hold(account, "1.00", (hold) => hold);
  state.isAway = true;
  await assert.rejects(ended.charge("0.40"), PendingChargeError);
  assert.deepEqual(losses, ["0.40"]);
  await client.close();
});

test("a meter closes quietly if its charge waits in the directory", async (t) => {
  const [account, { client, state }] = [await funded(), await failing(t, { chargesDir: newDir(t) })];
  const meter = await client.meter(account, "1.00");
  await meter.add("0.25");
  state.isAway = true;
  await meter.close(); // an AuthenticationError would say that nothing is charged
  state.isAway = false;
  await client.close();
  assert.equal(await available(account), "99.75");
});

test("a try that is under way ends when the error leaves the hold's function", async (t) => {
  t.mock.method(process, "emitWarning", () => {});
  let retry;
  const { url, seen } = await proxy(t, (x) => (x.number === 2 ? x.problem(401, "unauthenticated") : x.number === 3 ? (retry = x) : x.pass()));
  const [account, client] = [await funded(), new Ballast({ url })];
  const work = (hold) => hold.charge("0.40").finally(() => until(() => retry));
  await assert.rejects(client.hold(account, "1.00", work), PendingChargeError);
  retry.problem(503, "unavailable");
  await client.close();
  assert.deepEqual([seen.length, (await ballast.getAccount(account)).posted], [3, "100.00"]);
});

for (const hasDirectory of [false, true]) {
  test(`a wrong cost can be corrected after a lost answer, ${hasDirectory ? "with" : "without"} a directory`, async (t) => {
    const [account, dir, losses] = [await funded(), newDir(t), []];
    const files = []; // in a stall, another worker would adopt a file, and book 0.40
    const stall = (x) => (files.push(fs.readdirSync(dir).length), x.dropAnswer());
    const { url } = await proxy(t, (x) => (x.number === 2 || x.number === 4 ? stall(x) : x.pass()));
    const client = new Ballast({ url, chargesDir: hasDirectory ? dir : "", onUncharged: (loss) => losses.push(loss) });
    await client.hold(account, "1.00", async (hold) => {
      await assert.rejects(hold.charge("0.405"), { name: "InvalidRequestError", message: /more decimal places/ });
      assert.deepEqual([(await ballast.getAccount(account)).posted, await available(account)], ["100.00", "99.00"]);
      assert.equal((await hold.charge("0.405", { rounding: "up" })).error, undefined);
    });
    await client.close();
    assert.deepEqual([await available(account), files, losses], ["99.59", [0, Number(hasDirectory)], []]);
  });
}

test("a pending charge has a file, and asks for no repeat", async (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  let isAway = true;
  const { url } = await proxy(t, (x) => (x.number === 2 ? x.dropAnswer() : x.number > 2 && isAway ? x.problem(401, "unauthenticated") : x.pass()));
  const [account, chargesDir] = [await funded(), newDir(t)];
  const client = new Ballast({ url, chargesDir });
  const { pending, error } = await client.hold(account, "1.00", (hold) => hold.charge("0.405"));
  assert.deepEqual([pending, error.name, fs.readdirSync(chargesDir).length], [true, "UnknownOutcomeError", 1]);
  for (const text of [error.message, mock.calls.map((call) => call.arguments[0]).join()]) {
    assert.match(text, /It is pending/);
    assert.doesNotMatch(text, /Call again/);
  }
  isAway = false;
  await client.close();
  assert.equal(await available(account), "99.60");
});

test("a refund that must wait throws, and so does a charge whose directory fails", async (t) => {
  const [account, chargesDir] = [await funded(), newDir(t)];
  const { client, state } = await failing(t, { chargesDir });
  rmSync(chargesDir, { recursive: true });
  await assert.rejects(client.queueRefund(account, { amount: "0.40" }), PendingChargeError);
  state.isAway = true;
  await assert.rejects(client.charge(account, "1.00", { id: account }), PendingChargeError);
  state.isAway = false;
  await until(async () => (await available(account)) === "99.40");
});

test("a meter does not close quietly in an outage", async (t) => {
  const [account, { client, state, losses }] = [await funded(), await failing(t, { timeoutMs: 2000 }, 503, "unavailable")];
  let meter;
  await until(async () => (meter = await client.meter(account, "1.00").catch(() => {}))); // the hold may miss the short timeout
  await meter.add("0.25");
  state.isAway = true;
  await assert.rejects(meter.close(), PendingChargeError);
  assert.deepEqual(losses, ["0.25"]);
  state.isAway = false;
  await until(async () => (await available(account)) === "99.75");
});

test("an idle meter reports its charge at once", async (t) => {
  const [account, { client, state, losses }] = [await funded(), await failing(t)];
  await (await client.meter(account, "1.00", { timeout: "1s" })).add("0.25");
  state.isAway = true;
  await until(() => losses.length > 0);
  state.isAway = false;
  await until(async () => (await available(account)) === "99.75");
  assert.deepEqual(losses, ["0.25"]);
});

test("billing later needs a directory", () => {
  assert.throws(() => new Ballast({ billLater: "1.00", chargesDir: "" }), /BALLAST_CHARGES_DIR/);
});

/** Reports whether a new client refuses its directory. */
async function refuses(chargesDir) {
  try {
    await new Ballast({ chargesDir }).close();
    return false;
  } catch (error) {
    assert.match(error.message, /ends with this instance/);
    return true;
  }
}

for (const [variable, mount, isRefused] of [
  ["FUNCTION_TARGET", "/other nfs4", true],
  ["FUNCTION_TARGET", "/my\\040charges tmpfs", true],
  ["FUNCTION_TARGET", "/my\\040charges nfs4", false],
  ["K_SERVICE", "/other nfs4", true],
  ["K_SERVICE", "/my\\040charges nfs4", false],
  ["CLOUD_RUN_JOB", "/other nfs4", true],
  ["ANY_SERVER", "/other nfs4", false],
]) {
  test(`a function keeps charges only on a volume: ${variable} with ${mount}`, async (t) => {
    const home = realpathSync(mkdtempSync("/var/tmp/ballast-"));
    t.after(() => rmSync(home, { recursive: true }));
    const read = fs.readFileSync;
    const table = `none / ext4 rw\nnone ${home}${mount} rw\n`;
    t.mock.method(fs, "readFileSync", (path, ...rest) => (path === "/proc/self/mounts" ? table : read(path, ...rest)));
    setVariable(t, variable, "shop");
    assert.equal(await refuses(`${home}/my charges`), isRefused);
  });
}

for (const mark of ["EdgeRuntime", "Netlify", "DENO_DEPLOYMENT_ID", "AnyServer"]) {
  test(`Deno refuses a directory only in an edge function: ${mark}`, async (t) => {
    const get = (name) => (name === mark ? "shop" : assert.fail("Deno denies access to this variable"));
    Object.assign(globalThis, { Deno: { env: { get } }, [mark]: {} });
    t.after(() => ["Deno", mark].forEach((name) => delete globalThis[name]));
    assert.equal(await refuses(newDir(t)), mark !== "AnyServer");
  });
}

test("the portable SHA-256 agrees with Node's", () => {
  for (const length of [...Array(200).keys(), 100_000]) {
    const bytes = randomBytes(length);
    assert.deepEqual(Buffer.from(sha256(bytes)), createHash("sha256").update(bytes).digest(), bytes.toString("hex"));
  }
});
