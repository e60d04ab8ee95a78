import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { SpanStatusCode, trace } from "@opentelemetry/api";
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-node";
import { InsufficientFundsError } from "ballastdb";
import { funded, proxy } from "./support.mjs";

/** Runs the manual's recipe for OpenTelemetry, and returns its client. */
async function clientOfRecipe(url) {
  const page = readFileSync(new URL("../../../docs/recipes/tracing.md", import.meta.url), "utf8");
  const code = /```js\n(.*?)```/s.exec(page)[1].replace(/from "(.*)"/g, (_, name) => `from "${import.meta.resolve(name)}"`);
  return (await import(`data:text/javascript,${encodeURIComponent(code.replace("Ballast({", `Ballast({ url: "${url}",`))}`)).ballast;
}

test("each call is a child of its caller's span, also in a batch that is sent twice", async (t) => {
  const exporter = new InMemorySpanExporter();
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register();
  const request = (name, work) => trace.getTracer("test").startActiveSpan(name, (span) => work().finally(() => span.end()));
  const { url, seen } = await proxy(t, (x) => (x.number === 1 ? x.dropAnswer() : x.pass()));
  const [client, account] = [await clientOfRecipe(url), await funded()];

  await Promise.all(["a", "b"].map((name) => request(name, () => client.debit(account, "1.00"))));
  assert.equal(seen[0], "/v1/batch");
  await request("c", () => client.hold(account, "1.00", (hold) => hold.charge("0.40")));
  await assert.rejects(request("d", () => client.debit(account, "999", { id: "traced" })), InsufficientFundsError);

  const spans = exporter.getFinishedSpans();
  const parentOf = (child) => spans.find((span) => span.spanContext().spanId === child.parentSpanContext?.spanId)?.name;
  const calls = spans.filter(parentOf).map((span) => `${parentOf(span)} ${span.name}`);
  assert.deepEqual(calls.sort(), ["a ballast debit", "b ballast debit", "c ballast createCharge", "c ballast createHold", "d ballast debit"]);
  const failed = spans.filter(({ status }) => status.code === SpanStatusCode.ERROR);
  assert.deepEqual(failed.map(({ attributes }) => attributes), [{ "ballast.id": "traced", "ballast.account": account }]);
});
