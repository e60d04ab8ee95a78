// A token without TLS. These clients make no call.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Ballast } from "ballastdb";

test("a token for another host needs TLS", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  for (const [url, token, exposed] of [
    ["https://a.invalid:7431,http://b.invalid:7431,http://c.invalid", "secret", "b.invalid"],
    ["http://127.0.0.1.invalid", "secret", "127.0.0.1.invalid"],
    ["http://localhost:7431,http://127.0.0.2:7431,http://[::1]:7431,https://a.invalid", "secret"],
    ["http://b.invalid:7431", ""],
  ]) {
    mock.resetCalls();
    new Ballast({ url, token });
    const wanted = exposed ? [`The token is sent to ${exposed} without TLS, so others can read it. Use https://.`] : [];
    assert.deepEqual(mock.calls.map((call) => call.arguments[0]), wanted);
  }
});
