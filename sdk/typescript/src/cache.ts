// Next.js replaces fetch with a function that caches answers, and that runs while it builds pages.
import { isWorker } from "./workers.js";

/** The option of fetch that keeps an answer out of every cache. */
export const noStore: object = !isWorker || knowsCacheOption() ? { cache: "no-store" } : {};

/** A Worker with an old compatibility date throws for the option. */
function knowsCacheOption(): boolean {
  return "cache" in Request.prototype;
}

/** Reports whether Next.js has refused a request because it is prerendering a page. It must get that error back. */
export function endsPrerendering(thrown: unknown): boolean {
  const { digest, code } = Object(thrown) as { digest?: unknown; code?: unknown };
  return typeof digest === "string" || code === "NEXT_STATIC_GEN_BAILOUT";
}
