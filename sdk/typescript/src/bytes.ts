// Text as bytes and bytes as text, without Node's Buffer.

const encoder = new TextEncoder();

export function utf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Returns a character for each byte of a text in UTF-8, as a header takes it. */
export function asBytes(text: string): string {
  return /^[ -~]*$/.test(text) ? text : text.replace(/[^ -~]{1,1000}/gu, (part) => String.fromCharCode(...utf8(part)));
}

export function concat(first: Uint8Array, second: Uint8Array): Uint8Array {
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}
