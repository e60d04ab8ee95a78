// @ts-check
// Prints the topic ballast as kcat does in these tests, with the default settings of KafkaJS.
// The arguments are the broker's address and the number of messages.
import { Kafka } from "kafkajs";

console.info = console.error; // KafkaJS logs there, and standard output is for the messages

const [address, count] = process.argv.slice(2);
/** @type {number} */
let left = Number(count);
const consumer = new Kafka({ brokers: [address] }).consumer({ groupId: "test" });
consumer.on(consumer.events.CRASH, () => process.exit(1));
await consumer.connect();
await consumer.subscribe({ topic: "ballast", fromBeginning: true });
await consumer.run({
  /** @param {import("kafkajs").EachMessagePayload} payload */
  async eachMessage({ partition, message: { headers, value } }) {
    const line = `${partition} event-id=${headers?.["event-id"]},type=${headers?.type} ${value}\n`;
    const isLast = --left === 0;
    process.stdout.write(line, () => isLast && process.exit(0));
  },
});
