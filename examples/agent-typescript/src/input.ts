// Checks what customers send.

/** An error whose message is meant for the customer. */
export class HttpError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const fieldOf = (body: unknown, field: string) => (body as Record<string, unknown> | undefined)?.[field];

/** Returns a field that is one of the choices. */
export function choice<T extends string>(body: unknown, field: string, choices: readonly T[]): T {
  const found = choices.find((choice) => choice === fieldOf(body, field));
  if (found === undefined) throw new HttpError(400, `The ${field} must be one of ${choices.join(", ")}.`);
  return found;
}

/** Returns a field with one line of text. Ballast takes 200 bytes in a label, and 255 in a reference. */
export function text(body: unknown, field: string, mostBytes = 200): string {
  const value = fieldOf(body, field);
  const line = typeof value === "string" ? value.trim() : "";
  if (line === "") throw new HttpError(400, `The ${field} is missing.`);
  if (Buffer.byteLength(line) > mostBytes) throw new HttpError(400, `The ${field} is too long.`);
  if (/[\p{Cc}\p{Cs}]/u.test(line)) throw new HttpError(400, `The ${field} must be one line of text.`);
  return line;
}

export function credits(body: unknown, field: string): string {
  const value = fieldOf(body, field);
  const isValid = typeof value === "string" && /^0*[1-9]\d{0,8}$/.test(value);
  if (!isValid) throw new HttpError(400, `The ${field} must be a whole number of credits, from 1 to 999999999.`);
  return String(Number(value));
}

export function orderNumber(body: unknown): number {
  const order = Number(fieldOf(body, "order"));
  if (!Number.isSafeInteger(order) || order < 1) throw new HttpError(400, "The order must be the number that the overview has.");
  return order;
}

/** The page sends each term that it has shown, so that nobody agrees to one price, card or date and gets another. */
export const shown = (body: unknown, term: string) => (fieldOf(body, term) === undefined ? undefined : text(body, term));

export function checkShownOffer(body: unknown, { credits, price }: Record<"credits" | "price", string>) {
  const isSame = (shown(body, "credits") ?? credits) === credits && (shown(body, "price") ?? price) === price;
  if (!isSame) throw new HttpError(409, "The offer has changed. Please reload the page.");
}
