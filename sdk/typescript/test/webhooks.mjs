import assert from "node:assert/strict";
import { test } from "node:test";
import { SignatureError, verifyWebhook } from "ballastdb";
import { Webhook } from "standardwebhooks";
import { newSecret, signed } from "./support.mjs";

const secret = newSecret();
const body = '{"type": "low_balance", "data": {"reference": "Zoë 💶"}}';
const event = { id: "evt_1", ...JSON.parse(body) };

test("the example of the specification verifies", (t) => {
  t.mock.method(Date, "now", () => 1614265330_000);
  const headers = {
    "webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek",
    "webhook-timestamp": "1614265330",
    "webhook-signature": "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
  };
  assert.equal(verifyWebhook('{"test": 2432232314}', headers, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").test, 2432232314);
});

test("a webhook verifies in every form of body and headers", async () => {
  const headers = signed(body, secret);
  const bytes = new TextEncoder().encode(body);
  const upper = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toUpperCase(), [value]]));
  for (const raw of [body, Buffer.from(body), bytes, await new Response(body).arrayBuffer()]) {
    for (const given of [headers, new Headers(headers), upper]) assert.deepEqual(verifyWebhook(raw, given, secret), event);
  }
  assert.deepEqual(verifyWebhook(body, headers, [newSecret(), `${secret}\n`]), event);
  assert.deepEqual(verifyWebhook(body, headers, `${newSecret()}\n${secret}\n`), event); // the text of the sink's --secret-file
  assert.throws(() => verifyWebhook(body, headers, newSecret()), { code: "invalid_signature" }); // as in Python
});

test("it accepts and rejects what the package standardwebhooks does", () => {
  const good = signed(body, secret);
  const signature = good["webhook-signature"];
  const ago = (seconds) => signed(body, secret, new Date(Date.now() - 1000 * seconds));
  const withSignature = (text) => ({ ...good, "webhook-signature": text });
  const cases = {
    "two signatures": [true, body, withSignature(`${signed(body, newSecret())["webhook-signature"]} v1a,AAAA ${signature}`)],
    "four minutes old": [true, body, ago(240)],
    "four minutes ahead": [true, body, ago(-240)],
    "six minutes old": [false, body, ago(360)],
    "six minutes ahead": [false, body, ago(-360)],
    "another body": [false, `${body} `, good],
    "another secret": [false, body, signed(body, newSecret())],
    "another id": [false, body, { ...good, "webhook-id": "evt_2" }],
    "another time": [false, body, { ...good, "webhook-timestamp": String(good["webhook-timestamp"] - 1) }],
    "another version": [false, body, withSignature(signature.replace("v1", "v2"))],
    "a part of the signature": [false, body, withSignature(signature.slice(0, 20))],
    "an empty signature": [false, body, withSignature("v1,")],
    "no headers": [false, body, {}],
  };
  for (const [name, [valid, text, headers]] of Object.entries(cases)) {
    const [ours, theirs] = [() => verifyWebhook(text, headers, secret), () => new Webhook(secret).verify(text, headers)];
    if (valid) {
      assert.deepEqual(ours(), { id: "evt_1", ...theirs() }, name);
    } else {
      assert.throws(ours, SignatureError, name);
      assert.throws(theirs, name);
    }
  }
});

test("a missing secret or a parsed body is the receiver's own mistake", () => {
  for (const wrong of [undefined, "", "whsec_", "whsec_c2hvcnQ=", [], [secret, ""]]) {
    assert.throws(() => verifyWebhook(body, signed(body, secret), wrong), /^TypeError: The secret is missing/);
  }
  assert.throws(() => verifyWebhook(JSON.parse(body), signed(body, secret), secret), /^TypeError: Expected the raw body/);
});
