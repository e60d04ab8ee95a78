// One HTTP request and its answer. The default needs only `fetch`, and node.ts replaces it.
import { noStore } from "./cache.js";

export interface HttpRequest {
  /** The URL of the member, which may have a path of its own. */
  member: string;
  path: string;
  headers: Record<string, string>;
  /** A request without a body is a GET. */
  body: string | undefined;
  /** The body of a success is read while it arrives. */
  isStream: boolean;
}

export interface HttpResponse {
  status: number;
  /** Takes a name in lower case. */
  header(name: string): string | undefined;
  /** The whole body, unless it is a stream. */
  text: string;
  stream?: AsyncIterable<Uint8Array>;
}

const unneeded = new Error("the answer is not needed");

/** Ends one request early. Every request has one, and an AbortSignal with a listener would cost far more. */
export class Cancellation {
  reason: Error | undefined;
  onAbort: ((reason: Error) => void) | undefined;

  abort(reason = unneeded): void {
    if (this.reason) return;
    this.reason = reason;
    this.onAbort?.(reason);
  }
}

export interface Http {
  send(request: HttpRequest, cancellation: Cancellation): Promise<HttpResponse>;
  /** Closes the idle connections to a member, so that the next request opens a new one. */
  closeIdle(member: string): void;
}

export const http: Http = { send: sendWithFetch, closeIdle() {} };

export async function sendWithFetch(request: HttpRequest, cancellation: Cancellation, options?: object): Promise<HttpResponse> {
  const { member, path, headers, body, isStream } = request;
  const controller = new AbortController();
  cancellation.onAbort = (reason) => controller.abort(reason);
  const response = await fetch(member + path, {
    method: body === undefined ? "GET" : "POST",
    headers,
    body,
    redirect: "manual", // by default, a Worker's fetch refuses "error"
    signal: controller.signal,
    ...noStore,
    ...options,
  });
  const { status } = response;
  const header = (name: string) => response.headers.get(name) ?? undefined;
  if (isStream && status === 200) return { status, header, text: "", stream: response.body as AsyncIterable<Uint8Array> };
  return { status, header, text: await response.text() };
}
