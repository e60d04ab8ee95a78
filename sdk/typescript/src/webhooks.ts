// Verifies requests that are signed as Standard Webhooks 1.0.0 specifies.
import { createHmac, timingSafeEqual } from "node:crypto";
import { SignatureError } from "./errors.js";
import type * as types from "./generated/types.js";

/** An entry that the webhook sink has sent. */
export interface WebhookEvent extends types.WebhookEvent {
  /** The same at every retry. Events come at least once, so use it to skip those that you have handled. */
  id: string;
}

/** The bytes of a request's body as they came, before any JSON parser. */
export type RawBody = string | Uint8Array | ArrayBuffer;

/** The headers of a request, from fetch or from node:http. */
export type RequestHeaders = { get(name: string): string | null } | Record<string, string | string[] | undefined>;

/** A secret that begins with `whsec_`, or several while you rotate them. */
export type Secrets = string | readonly string[];

const toleranceSeconds = 5 * 60;
const shortestKey = 24;

/** Returns the event of a webhook, or throws a {@link SignatureError}. */
export function verifyWebhook(body: RawBody, headers: RequestHeaders, secret: Secrets): WebhookEvent {
  const { id, text } = verify(body, headers, keysOf(secret));
  return { ...(JSON.parse(text) as types.WebhookEvent), id };
}

export function keysOf(secrets: Secrets): Buffer[] {
  const keys = (typeof secrets === "string" ? secrets.trim().split(/\s+/) : [secrets].flat()).map((secret) => {
    const base64 = /^(?:whsec_)?([A-Za-z0-9+/]+=*)$/.exec(typeof secret === "string" ? secret.trim() : "")?.[1];
    return Buffer.from(base64 ?? "", "base64");
  });
  if (keys.length === 0 || keys.some((key) => key.length < shortestKey)) {
    throw new TypeError(`The secret is missing or wrong. Expected whsec_ and at least ${shortestKey} bytes in base64.`);
  }
  return keys;
}

/** Returns the id and the body of a request that is signed with one of the keys. */
export function verify(body: RawBody, headers: RequestHeaders, keys: Buffer[]): { id: string; text: string } {
  const bytes = bytesOf(body);
  const id = header(headers, "webhook-id");
  const timestamp = header(headers, "webhook-timestamp");
  const given = header(headers, "webhook-signature").split(" ").map((signature) => Buffer.from(signature));
  const isSigned = keys.some((key) => {
    const wanted = Buffer.from(`v1,${createHmac("sha256", key).update(`${id}.${timestamp}.`).update(bytes).digest("base64")}`);
    return given.some((signature) => signature.length === wanted.length && timingSafeEqual(signature, wanted));
  });
  if (!isSigned) throw rejected("No signature matches. Check the secret, and pass the body exactly as it came.");
  if (!/^\d+$/.test(timestamp) || Math.abs(Date.now() / 1000 - Number(timestamp)) > toleranceSeconds) {
    throw rejected("The request's time is more than 5 minutes from this machine's clock.");
  }
  return { id, text: bytes.toString() };
}

function bytesOf(body: RawBody): Buffer {
  try {
    return Buffer.from(body as string);
  } catch {
    throw new TypeError("Expected the raw body as text or bytes. A JSON parser has lost what was signed: in Express, use express.raw().");
  }
}

function header(headers: RequestHeaders, name: string): string {
  const all = Object.entries(headers as Record<string, string | string[] | undefined>);
  const value = typeof headers.get === "function" ? headers.get(name) : all.find(([key]) => key.toLowerCase() === name)?.[1];
  const text = [value ?? []].flat().join(" ");
  if (text === "") throw rejected(`The header ${name} is missing.`);
  return text;
}

function rejected(detail: string): SignatureError {
  return new SignatureError({ code: "invalid_signature", detail });
}
