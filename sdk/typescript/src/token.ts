// A client's token, which may be in a file that is replaced while the client runs.
import { runtime, type Token, variable } from "./runtime.js";

export const tokenText = /^[!-~]+$/;

/** Returns the token that the options name, or else that of the environment. */
export function tokenOf(secret: string | undefined, file: string | undefined): Token {
  if (secret === undefined && file === undefined) {
    secret = variable("BALLAST_TOKEN");
    file = variable("BALLAST_TOKEN_FILE");
  }
  if (secret && file) throw new TypeError("Give a token or a tokenFile, not both. Check BALLAST_TOKEN and BALLAST_TOKEN_FILE.");
  if (file) return runtime.followTokenFile(file);
  secret = secret?.trim();
  if (secret && !tokenText.test(secret)) throw new TypeError("token: it has a space or a character that no token has.");
  return () => secret;
}

/** Reports whether requests leave this machine without TLS. */
export function isUnprotected(url: string): boolean {
  return url.startsWith("http:") && !/^http:\/\/(localhost|127(\.\d+){3}|\[::1\])(:\d+)?(\/|$)/.test(url);
}
