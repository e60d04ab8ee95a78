// Reads a JSON list of {secret, headers, body}, and prints for each whether the reference library
// of Standard Webhooks accepts it.
import { json } from "node:stream/consumers";
import { Webhook, WebhookVerificationError } from "standardwebhooks";

function accepts({ secret, headers, body }) {
  try {
    new Webhook(secret).verify(body, headers);
    return true;
  } catch (error) {
    if (error instanceof WebhookVerificationError) return false;
    throw error;
  }
}

console.log(JSON.stringify((await json(process.stdin)).map(accepts)));
