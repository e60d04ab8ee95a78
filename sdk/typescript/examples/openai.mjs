import { Ballast } from "ballastdb";
import OpenAI from "openai";

const ballast = new Ballast();
const openai = new OpenAI();
const costOf = (/** @type {number} */ tokens) => ((Math.max(tokens, 0) * 15) / 1e6).toFixed(6);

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
        await meter.add(costOf(1)); // a chunk has at least one token
        counted++;
        yield text;
      }
      if (usage) await meter.add(costOf(usage.total_tokens - counted), { overrun: true });
    }
  } finally {
    await meter.close();
  }
}
