// Turns the arguments of a call into a request. A slip that JSON or a URL would turn into another
// valid request is a TypeError here. The member checks everything else.
import { utf8 } from "./bytes.js";
import { runtime } from "./runtime.js";

export type Fields = Record<string, unknown>;

const maxIdBytes = 255;
const maxPathBytes = 16 * 1024;

/** The fields that are neither ids nor names. The values of labels are free text too. */
const freeText = new Set(["reference", "refund_reference", "reason", "made_by", "worker", "text", "search", "words", "without_label"]);

let millisecond = 0;
let idPrefix = "";

/** Makes an id for a change: a UUIDv7. Store it before the call if you must retry after a crash. */
export function newId(): string {
  const now = Date.now();
  if (now !== millisecond) {
    const time = now.toString(16).padStart(12, "0");
    [millisecond, idPrefix] = [now, `${time.slice(0, 8)}-${time.slice(8)}-7`];
  }
  return idPrefix + runtime.randomUUID().slice(idPrefix.length);
}

/** Returns the caller's id. A header would change spaces at its ends, and so name another change. */
export function checkId(id: unknown): string {
  if (typeof id !== "string" || /^$|^ | $|\p{Cc}/u.test(id)) {
    throw new TypeError(`id: expected text without control characters or spaces at its ends, found ${show(id)}.`);
  }
  checkName("id", id);
  if (!fitsId(id)) throw new TypeError(`id: it has more than ${maxIdBytes} bytes.`);
  return id;
}

/** Reports whether a text is short enough for an id. A UTF-16 unit has up to three bytes. */
export function fitsId(text: string): boolean {
  return 3 * text.length <= maxIdBytes || utf8(text).length <= maxIdBytes;
}

/** Refuses broken Unicode in an id or a name. With U+FFFD in its place, two names would become one. */
export function checkName(field: string, name: unknown): void {
  if (typeof name !== "string" || name.isWellFormed()) return;
  throw new TypeError(
    `${field}: it has half of a character (an unpaired surrogate), which happens if a text is cut inside an emoji. Cut it between whole characters.`,
  );
}

/** Returns a path with its query. A member rejects a longer one without saying why, which looks like a reason to retry. */
export function checkPath(path: string): string {
  if (path.length > maxPathBytes) throw new TypeError(`The URL has more than ${maxPathBytes} bytes. Ask for less in one call.`);
  return path;
}

/** Catches `captureHold(id, "0.40")`, which must not capture the whole hold. */
export function optionsObject<T extends object>(options: T | undefined): T | undefined {
  if (options !== undefined && (typeof options !== "object" || options === null)) {
    throw new TypeError(`Expected an object with options as the last argument, found ${show(options)}.`);
  }
  return options;
}

/** Escapes an id for a path. */
export function pathSegment(id: string | number): string {
  if (!(typeof id === "string" ? id !== "" : Number.isSafeInteger(id))) throw new TypeError(`Expected an id, found ${show(id)}.`);
  checkName("id", id);
  return encodeURIComponent(id);
}

/** Reports whether fetch would remove the id from a path, because it is "." or "..". */
function hasDotsAsId(path: string): boolean {
  return /^\/v1\/[^/?]+\/\.\.?([/?]|$)/.test(path);
}

/** Reports whether a proxy that decodes paths could change the id: it has one of / \ ? # % ; or a space. */
export function isFragile(path: string): boolean {
  return hasDotsAsId(path) || /^\/v1\/[^/?]+\/[^/?]*%(2F|5C|3F|23|25|3B|20)/.test(path);
}

/** Returns the form of a path that has "-" in place of the id. */
export function withIdInQuery(path: string): string {
  const [route, query] = path.split("?");
  const segments = route!.split("/");
  const [id] = segments.splice(3, 1, "-");
  return `${segments.join("/")}?id=${id}${query ? `&${query}` : ""}`;
}

/** Returns the JSON for the body of a POST. In free text, half of a character becomes U+FFFD. */
export function encodeBody(fields: Fields): string {
  checkValues(fields);
  const json = JSON.stringify(fields);
  if (!json.includes("\\ud")) return json; // only a lone surrogate is escaped like that
  return JSON.stringify(fields, (_, value: unknown) => (typeof value === "string" ? value.toWellFormed() : value));
}

/** Returns the query of a GET with its question mark, or nothing. */
export function encodeQuery(fields: Fields): string {
  checkValues(fields);
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(fields)) {
    if (name === "labels" && value !== undefined && value !== null) {
      const labels = Object.entries(value as Record<string, string>);
      if (labels.length === 0) throw new TypeError("labels: it is empty, which would select every account. To do that, leave it out.");
      for (const [key, text] of labels) query.append("label", `${key}=${text}`);
      continue;
    }
    const values = [value ?? []].flat() as (string | number | boolean | Date)[];
    if (Array.isArray(value) && values.length === 0) throw new TypeError(`${name}: the list is empty, and a URL cannot say that.`);
    for (const one of values) query.append(name, one instanceof Date ? one.toISOString() : String(one));
  }
  const text = query.toString();
  return text && `?${text}`;
}

/**
 * JSON drops undefined, and writes NaN and an invalid Date as null. The member would take such a
 * field as left out: a capture would take the whole hold, and a grant would never expire.
 */
function checkValues(fields: object, list?: string): void {
  for (const name in fields) {
    const value = (fields as Fields)[name];
    if ((name === "labels" || name === "if_labels") && value !== undefined && value !== null) {
      checkLabels(name, value);
    } else if (name === "amount" && typeof value !== "string") {
      throw new TypeError(`amount: expected a decimal as text, such as "5.00", found ${show(value)}.`);
    } else if (typeof value === "string") {
      if (!freeText.has(list ?? name)) checkName(list ?? name, value);
    } else if (typeof value === "number" && !Number.isSafeInteger(value)) {
      throw new TypeError(`${name}: expected a whole number, or an amount as text such as "5.00", found ${show(value)}.`);
    } else if (value instanceof Date && Number.isNaN(value.getTime())) {
      throw new TypeError(`${name}: the Date is invalid.`);
    } else if (typeof value === "object" && value !== null) {
      checkValues(value, Array.isArray(value) ? name : undefined);
    }
  }
}

/**
 * JSON drops an undefined value and all of a Map, so a condition would always hold. The errors never
 * have a value, because errors are logged, and a value must be erasable.
 */
function checkLabels(name: string, labels: unknown): void {
  if (typeof labels !== "object" || Symbol.iterator in labels!) {
    throw new TypeError(`${name}: expected an object such as { plan: "pro" }.`);
  }
  for (const [key, value] of Object.entries(labels!)) {
    checkName(name, key);
    if (key.includes("=")) throw new TypeError(`${name}: expected keys without "=".`);
    if (typeof value !== "string") {
      const found = value === null ? "null" : typeof value;
      throw new TypeError(`${name}.${key}: expected text, found ${found}. To remove a label, pass its key to setLabels in remove.`);
    }
  }
}

function show(value: unknown): string {
  return typeof value === "string" ? JSON.stringify(value) : typeof value === "number" ? `the number ${value}` : String(value);
}

const unitsInMs = { d: 86_400_000, h: 3_600_000, ms: 1, m: 60_000, s: 1000 };

/** Returns the milliseconds of a duration such as "1h30m". */
export function parseDuration(name: string, text: string): number {
  const parts = [...String(text).matchAll(/([\d.]+)(d|h|ms|m|s)/g)];
  const total = parts.reduce((sum, [, count, unit]) => sum + Number(count) * unitsInMs[unit as keyof typeof unitsInMs], 0);
  if (parts.map(([part]) => part).join("") !== text || !(total > 0)) {
    throw new TypeError(`${name}: expected a duration with its unit, such as "90s" or "15m", found ${show(text)}.`);
  }
  return total;
}
