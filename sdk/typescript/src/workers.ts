// Cloudflare Workers drop all that a request has begun when the request ends, or its caller leaves.
import { warn } from "./warn.js";

export const isWorker = (globalThis as { navigator?: { userAgent?: string } }).navigator?.userAgent === "Cloudflare-Workers";

/** `waitUntil` gives a request 30 seconds. An idle meter and its charge must both fit into these. */
export const workerIdleMs = 10_000;
export const workerTimeoutMs = 15_000;

let workers: { waitUntil?(work: Promise<unknown>): void } | undefined;

// The module must be there before the first request, because an import ends outside its request.
if (isWorker) {
  const name = ["cloudflare", "workers"].join(":"); // a bundler for another runtime must not look for it
  import(/* webpackIgnore: true */ /* @vite-ignore */ name).then(
    (found: typeof workers) => (workers = found),
    (error: unknown) => warn(`Pass your paid work to ctx.waitUntil, because the library cannot do that here: ${String(error)}`),
  );
}

/** In a Worker, it keeps the present request alive until the work has ended. It returns the work. */
export function outlastRequest<T>(work: Promise<T>): Promise<T> {
  workers?.waitUntil?.(Promise.allSettled([work]));
  return work;
}
