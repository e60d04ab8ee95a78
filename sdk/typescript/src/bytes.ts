// Text as bytes and bytes as text, without Node's Buffer.

export function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/** Returns a character for each byte, as headers and btoa take it. */
export function latin1(bytes: Uint8Array): string {
  return String.fromCharCode(...bytes);
}

export function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

export function concat(first: Uint8Array, second: Uint8Array): Uint8Array {
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}
