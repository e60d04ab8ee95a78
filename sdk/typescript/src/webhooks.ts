// Verifies requests that are signed as Standard Webhooks 1.0.0 specifies.
import { concat, utf8 } from "./bytes.js";
import { SignatureError } from "./errors.js";
import type * as types from "./generated/types.js";
import { runtime } from "./runtime.js";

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

export function keysOf(secrets: Secrets): Uint8Array[] {
  const keys = (typeof secrets === "string" ? secrets.trim().split(/\s+/) : [secrets].flat()).map((secret) => {
    const base64 = /^(?:whsec_)?([A-Za-z0-9+/]+)=*$/.exec(typeof secret === "string" ? secret.trim() : "")?.[1];
    return fromBase64(base64 ?? "");
  });
  if (keys.length === 0 || keys.some((key) => key.length < shortestKey)) {
    throw new TypeError(`The secret is missing or wrong. Expected whsec_ and at least ${shortestKey} bytes in base64.`);
  }
  return keys;
}

/** Returns the id and the body of a request that is signed with one of the keys. */
export function verify(body: RawBody, headers: RequestHeaders, keys: Uint8Array[]): { id: string; text: string } {
  const bytes = bytesOf(body);
  const id = header(headers, "webhook-id");
  const timestamp = header(headers, "webhook-timestamp");
  const given = header(headers, "webhook-signature").split(" ");
  const signed = concat(utf8(`${id}.${timestamp}.`), bytes);
  const isSigned = keys.some((key) => {
    const wanted = `v1,${hmac(key, signed).toBase64()}`;
    return given.some((signature) => timingSafeEqual(signature, wanted));
  });
  if (!isSigned) throw rejected("No signature matches. Check the secret, and pass the body exactly as it came.");
  if (!/^\d+$/.test(timestamp) || Math.abs(Date.now() / 1000 - Number(timestamp)) > toleranceSeconds) {
    throw rejected("The request's time is more than 5 minutes from this machine's clock.");
  }
  return { id, text: new TextDecoder().decode(bytes) };
}

/** Decodes base64 without its padding. It ignores a last character that is too little for a byte. */
function fromBase64(text: string): Uint8Array {
  return Uint8Array.fromBase64(text.length % 4 === 1 ? text.slice(0, -1) : text);
}

/** HMAC-SHA256, as RFC 2104 specifies it. */
function hmac(key: Uint8Array, message: Uint8Array): Uint8Array {
  const block = new Uint8Array(64);
  block.set(key.length > block.length ? runtime.sha256(key) : key);
  const hash = (pad: number, bytes: Uint8Array) => runtime.sha256(concat(block.map((byte) => byte ^ pad), bytes));
  return hash(0x5c, hash(0x36, message));
}

/** Its time does not depend on where the texts differ. */
function timingSafeEqual(given: string, wanted: string): boolean {
  let difference = given.length ^ wanted.length;
  for (let i = 0; i < wanted.length; i++) difference |= given.charCodeAt(i) ^ wanted.charCodeAt(i);
  return difference === 0;
}

function bytesOf(body: RawBody): Uint8Array {
  if (typeof body === "string") return utf8(body);
  if (typeof body?.byteLength === "number") return new Uint8Array(body); // instanceof fails in Jest, which has globals of its own
  throw new TypeError("Expected the raw body as text or bytes. A JSON parser has lost what was signed: in Express, use express.raw().");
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
