// The directory for charges, on a volume without hard links.
import assert from "node:assert/strict";
import { mkdtempSync, promises, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Ballast } from "ballastdb";
import { cluster, funded, proxy } from "./support.mjs";

for (const hasDied of [false, true]) {
  test(`charges need no hard links${hasDied ? ", and a dead worker's note of a loss is completed" : ""}`, async (t) => {
    t.mock.method(process, "emitWarning", () => {});
    t.mock.method(promises, "link", () => Promise.reject(Object.assign(new Error("not supported"), { code: "ENOTSUP" })));
    const [chargesDir, lost] = [mkdtempSync(join(tmpdir(), "charges-")), []];
    t.after(() => rmSync(chargesDir, { recursive: true }));
    const files = () => readdirSync(chargesDir).map((name) => join(chargesDir, name));
    const first = new Ballast({ url: (await proxy(t, (x) => x.problem(401, "unauthenticated"))).url, chargesDir });
    await first.charge(await funded(), "102.00");
    await first.close();
    assert.equal(files().length, 1);
    utimesSync(files()[0], 0, 0);
    if (hasDied) writeFileSync(files()[0].replace(/charge$/, "uncharged"), "");

    await new Ballast({ url: cluster.url, chargesDir, onUncharged: ({ uncharged }) => lost.push(uncharged) }).close();
    assert.deepEqual(lost, hasDied ? [] : ["2.00"]);
    assert.deepEqual(files().map((note) => JSON.parse(readFileSync(note, "utf8")).uncharged), ["2.00"]);
  });
}
