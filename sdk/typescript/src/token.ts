// A client's token, which may be in a file that is replaced while the client runs.
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { performance } from "node:perf_hooks";

const readEveryMs = 1000;
const tokenText = /^[!-~]+$/;

/** Returns the present secret, if there is one. */
export type Token = () => string | undefined;

/** Returns the token that the options name, or else that of the environment. */
export function tokenOf(secret: string | undefined, file: string | undefined): Token {
  if (secret === undefined && file === undefined) {
    secret = process.env.BALLAST_TOKEN;
    file = process.env.BALLAST_TOKEN_FILE;
  }
  if (secret && file) throw new TypeError("Give a token or a tokenFile, not both. Check BALLAST_TOKEN and BALLAST_TOKEN_FILE.");
  if (file) return follow(resolve(file));
  secret = secret?.trim();
  if (secret && !tokenText.test(secret)) throw new TypeError("token: it has a space or a character that no token has.");
  return () => secret;
}

function follow(file: string): Token {
  let secret = read(file);
  let readAt = performance.now();
  return () => {
    if (performance.now() - readAt < readEveryMs) return secret;
    readAt = performance.now();
    try {
      secret = read(file);
    } catch {
      // The file is being replaced, and the last secret is still valid.
    }
    return secret;
  };
}

function read(file: string): string {
  const secret = readFileSync(file, "utf8").trim();
  if (!tokenText.test(secret)) throw new TypeError(`tokenFile: ${file} must contain a token and nothing else.`);
  return secret;
}
