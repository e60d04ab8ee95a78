// Decides whether a client's process lives on after a request, so that it can keep a charge.
import { runtime, variable } from "./runtime.js";

/** The variables of AWS Lambda, Vercel, Google's Cloud Run functions and Azure Functions. */
const platforms = ["AWS_LAMBDA_FUNCTION_NAME", "VERCEL", "FUNCTION_TARGET", "FUNCTIONS_WORKER_RUNTIME"];

/** Returns the default of the option `serverless`. */
export function looksServerless(chargesDir: string | undefined): boolean {
  const said = variable("BALLAST_SERVERLESS");
  if (said && said !== "0" && said !== "1") throw new TypeError(`BALLAST_SERVERLESS: expected 0 or 1, found ${JSON.stringify(said)}.`);
  if (said) return said === "1";
  const isNode = runtime.setImmediate !== undefined;
  const hasLastingFiles = !!chargesDir && !/^\/tmp(\/|$)/.test(chargesDir); // a function's /tmp ends with it
  return !isNode || (platforms.some(variable) && !hasLastingFiles);
}
