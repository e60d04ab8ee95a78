import { Ballast } from "ballastdb";
import OpenAI from "openai";

const ballast = new Ballast();
const openai = new OpenAI();
const price = 15; // for a million tokens

/** @type {(from: number, to: number) => string} Returns by how much the rounded total grows between two counts of tokens. */
const costOf = (from, to) => (Math.max(Math.round(to * price) - Math.round(from * price), 0) / 1e6).toFixed(6);

/** @type {(customer: string, prompt: string) => AsyncGenerator<string>} */
export async function* answer(customer, prompt) {
  const meter = await ballast.meter(customer, "0.10");
  try {
    const stream = await openai.chat.completions.create({
      model: "gpt-5",
      messages: [{ role: "user", content: prompt }],
      stream: true,
      stream_options: { include_usage: true },
    });
    let counted = 0;
    for await (const { choices, usage } of stream) {
      const text = choices[0]?.delta.content;
      if (text) {
        await meter.add(costOf(counted, counted + 1)); // a chunk has at least one token
        counted++;
        yield text;
      }
      if (usage) await meter.add(costOf(counted, usage.total_tokens), { overrun: true });
    }
  } finally {
    await meter.close();
  }
}
