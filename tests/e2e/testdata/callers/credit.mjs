// Credits an account by HTTP: node credit.mjs TOKEN ACCOUNT URL. It works like curl.sh, with one member.
import { createInterface } from "node:readline";

const [token, account, url] = process.argv.slice(2);

async function credit(key) {
  for (const pause of [100, 300, 1000, 3000, 10000]) {
    const answer = await fetch(`${url}/v1/credits`, {
      method: "POST",
      body: JSON.stringify({ account, amount: "1.00" }),
      headers: { Authorization: `Bearer ${token}`, "Idempotency-Key": key },
      signal: AbortSignal.timeout(15000),
    }).catch(() => null); // no answer: the same key makes it safe to ask again
    if (answer?.ok) return answer.json();
    if (answer && ![429, 503, 504].includes(answer.status)) throw new Error(await answer.text());
    await new Promise((done) => setTimeout(done, pause));
  }
  throw new Error(`no answer for ${key}`);
}

for await (const key of createInterface({ input: process.stdin })) {
  await credit(key);
  console.log();
}
