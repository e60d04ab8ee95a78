export { Ballast, type BallastOptions } from "./client.js";
export { newId } from "./encode.js";
export * from "./errors.js";
export * from "./generated/refusals.js";
export type * from "./generated/routes.js";
export type * from "./generated/types.js";
export type { CaptureOptions, Hold, HoldOptions } from "./hold.js";
export type { Pages } from "./pages.js";
export type { ChangeOptions } from "./transport.js";
