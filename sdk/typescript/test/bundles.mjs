import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import * as library from "ballastdb";
import { build } from "esbuild";

test("an error is recognised across minified bundles", async () => {
  const entry = fileURLToPath(new URL("../dist/portable.js", import.meta.url));
  const { outputFiles } = await build({ entryPoints: [entry], bundle: true, minify: true, format: "esm", write: false });
  const { default: copy } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
  const names = Object.keys(library).filter((name) => name.endsWith("Error"));
  assert.ok(names.includes("InsufficientFundsError"));
  for (const name of names) {
    const error = new copy[name]({ code: "any", detail: "" });
    assert.equal(error.name, name);
    const ancestors = names.filter((other) => Object.prototype.isPrototypeOf.call(copy[other].prototype, error));
    assert.deepEqual(names.filter((other) => error instanceof library[other]), ancestors);
  }

  class OwnError extends library.RefusedError {}
  const own = new OwnError({ code: "any", detail: "" });
  assert.ok(own instanceof OwnError && own instanceof copy.RefusedError && own.name === "OwnError");
  assert.ok(!(new library.RefusedError({ code: "any", detail: "" }) instanceof OwnError));
  for (const other of [null, undefined, "text", new Error()]) assert.ok(!(other instanceof library.BallastError));
});
