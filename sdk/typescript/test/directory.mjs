// The directory for charges, on a volume without hard links.
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { mkdtempSync, promises, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Ballast } from "ballastdb";
import { cluster, funded, proxy } from "./support.mjs";

async function clusterTag() {
  const { headers } = await fetch(`${cluster.url}/v1/clock`, { headers: { "Ballast-Cluster": "?" } });
  return hash("sha256", headers.get("Ballast-Cluster").split(".")[0]).slice(0, 8);
}

for (const hasDied of [false, true]) {
  test(`charges need no hard links${hasDied ? ", and a dead worker's note of a loss is completed" : ""}`, async (t) => {
    t.mock.method(process, "emitWarning", () => {});
    t.mock.method(promises, "link", () => Promise.reject(Object.assign(new Error("not supported"), { code: "ENOTSUP" })));
    const [chargesDir, lost] = [mkdtempSync(join(tmpdir(), "charges-")), []];
    t.after(() => rmSync(chargesDir, { recursive: true }));
    const files = () => readdirSync(chargesDir).map((name) => join(chargesDir, name));
    const { url } = await proxy(t, (x) => x.problem(401, "unauthenticated"));
    const first = new Ballast({ url, chargesDir });
    await first.charge(await funded(), "102.00");
    await first.close();
    assert.equal(files().length, 1);
    utimesSync(files()[0], 0, 0);
    if (hasDied) writeFileSync(files()[0].replace(/\w+\.charge$/, `${await clusterTag()}.uncharged`), "");

    await new Ballast({ url: [cluster.url, url], chargesDir, onUncharged: ({ uncharged }) => lost.push(uncharged) }).close();
    assert.deepEqual(lost, hasDied ? [] : ["2.00"]);
    assert.deepEqual(files().map((note) => JSON.parse(readFileSync(note, "utf8")).uncharged), ["2.00"]);
  });
}
