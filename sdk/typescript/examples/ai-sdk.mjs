import { openai } from "@ai-sdk/openai";
import { createTextStreamResponse, streamText, toTextStream } from "ai";
import { Ballast } from "ballastdb";

const ballast = new Ballast();
const price = 15; // for a million tokens

/** @type {(from: number, to: number) => string} Returns by how much the rounded total grows between two counts of tokens. */
const costOf = (from, to) => (Math.max(Math.round(to * price) - Math.round(from * price), 0) / 1e6).toFixed(6);

/** @type {(customer: string, prompt: string, readerLeft: AbortSignal) => Promise<Response>} */
export async function answer(customer, prompt, readerLeft) {
  const meter = await ballast.meter(customer, "0.10");
  const close = () => meter.close().catch(console.error); // an error that nothing awaits would end the process
  let counted = 0;
  const { stream } = streamText({
    model: openai.chat("gpt-5"),
    prompt,
    abortSignal: AbortSignal.any([meter.signal, readerLeft]),
    experimental_transform: () =>
      new TransformStream({
        async transform(part, controller) {
          if (part.type === "text-delta" && part.text) await meter.add(costOf(counted, counted + 1)).then(() => counted++);
          if (part.type === "error") await close(); // onError would run before the last words have come through here
          controller.enqueue(part);
        },
        cancel: close, // the connection to the model broke
      }),
    onEnd: ({ usage: { totalTokens = 0 } }) => meter.add(costOf(counted, totalTokens), { overrun: true }).catch(console.error).then(close),
    onAbort: close,
  });
  return createTextStreamResponse({ stream: toTextStream({ stream }) });
}
