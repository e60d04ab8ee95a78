// Where bills can outlive their process. The web's APIs have no files, so node.ts replaces the default.
import type { Directory } from "./directory.js";
import type { Members } from "./members.js";

export const storage: { openDirectory(path: string, members: Members): Directory } = {
  openDirectory() {
    throw new TypeError("chargesDir: this runtime has no files. Leave the option out.");
  },
};
