import { runtime } from "./runtime.js";

/** Tells the developer of something that no error reaches, or whose error a framework may discard. */
export function warn(message: string): void {
  runtime.warn(message);
}
