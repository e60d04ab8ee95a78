// Reads one answer of an example for each account, whose name ends with the prompt, for models_test.go.
const [example, ...accounts] = process.argv.slice(2);
const { answer } = await import(example);

const counts = [];
for (const account of accounts) {
  let text = "";
  try {
    const reply = await answer(account, account.split(":")[1], new AbortController().signal);
    for await (const piece of reply.body ?? reply) text += Buffer.from(piece);
  } catch (error) {
    console.error(account, String(error));
  }
  counts.push(text.split("word").length - 1);
}
console.log("words:", counts.join(" "));
