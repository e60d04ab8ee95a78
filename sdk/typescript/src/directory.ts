// Keeps bills in files, so that they outlive their process. Workers share a directory without locks.
// It makes no hard links, because some volumes have none, such as Azure Files and the buckets of Cloud Run.
import { randomUUID } from "node:crypto";
import { accessSync, constants, mkdirSync } from "node:fs";
import { open, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { adoptAfterMs, type Bill, type Charge, hashOf, readBill, version } from "./charge.js";
import { warn } from "./warn.js";

/** Writes take turns in so many lines, so that a burst of charges cannot use up the process's open files. */
const lines = 16;

export class Directory {
  readonly #path: string;
  readonly #unreadable = new Set<string>();
  readonly #lines = Array.from({ length: lines }, (): Promise<unknown> => Promise.resolve());

  constructor(path: string) {
    this.#path = resolve(path);
    mkdirSync(this.#path, { mode: 0o700, recursive: true });
    accessSync(this.#path, constants.W_OK); // fail now, and not during an outage
  }

  /** Returns false if a bill with this id is there already. */
  save(bill: Bill): Promise<boolean> {
    return this.#inTurn(() => this.#write(this.#file(bill.id), bill));
  }

  /** Removes a bill. It notes first what is uncharged, and returns false if another worker has done that. */
  async settle(bill: Bill, { error, uncharged }: Charge): Promise<boolean> {
    const isFirst = !error || (await this.#inTurn(() => this.#note(this.#file(bill.id, "uncharged"), { ...bill, uncharged, reason: error.code })));
    await rm(this.#file(bill.id), { force: true });
    return isFirst;
  }

  /** Returns bills that their workers have not settled, each with the time at which it was written. */
  async leftOver(knownIds: string[], most: number): Promise<[Bill, number][]> {
    const known = new Set(knownIds.map((id) => this.#file(id)));
    const found: [Bill, number][] = [];
    for (const name of await readdir(this.#path)) {
      const file = join(this.#path, name);
      if (found.length >= most) break;
      if (!name.endsWith(".charge") || known.has(file)) continue;
      try {
        const { mtimeMs } = await stat(file);
        if (Math.abs(Date.now() - mtimeMs) >= adoptAfterMs) found.push([await this.#read(file), mtimeMs]);
      } catch (error) {
        if (codeOf(error) === "ENOENT" || this.#unreadable.has(file)) continue; // settled by another worker, or reported
        this.#unreadable.add(file);
        warn(`The charge in ${file} cannot be read, and is not sent. Check the file: ${String(error)}`);
      }
    }
    return found;
  }

  #file(id: string, ending = "charge"): string {
    return join(this.#path, `${hashOf(id).slice(0, 32)}.${ending}`);
  }

  async #read(file: string): Promise<Bill> {
    const bill = readBill(await readFile(file, "utf8"));
    if (file !== this.#file(bill.id)) throw new Error("its name does not belong to its id");
    return bill;
  }

  #inTurn(write: () => Promise<boolean>): Promise<boolean> {
    const written = this.#lines.shift()!.then(write);
    this.#lines.push(written.catch(() => {}));
    return written;
  }

  /** Returns true for only one worker. That one may die before it has written the note, so each tries. */
  async #note(file: string, fields: object): Promise<boolean> {
    const isFirst = await writeFile(file, "", { flag: "wx", mode: 0o600 }).then(() => true, falseFor("EEXIST"));
    await this.#write(file, fields);
    return isFirst;
  }

  /** Writes a whole file at once. Returns false if the file has content already. */
  async #write(file: string, fields: object): Promise<boolean> {
    if (await stat(file).then(({ size }) => size > 0, falseFor("ENOENT"))) return false;
    const draft = join(this.#path, `${randomUUID()}.tmp`);
    try {
      await sync(draft, `${JSON.stringify({ version, ...fields })}\n`);
      await rename(draft, file);
    } finally {
      await rm(draft, { force: true });
    }
    if (process.platform !== "win32") await sync(this.#path); // Windows cannot sync a directory
    return true;
  }
}

/** Makes a directory durable, or a new file with this text. */
async function sync(path: string, text?: string): Promise<void> {
  const handle = await open(path, text ? "w" : "r", 0o600);
  try {
    if (text) await handle.writeFile(text);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

function falseFor(code: string): (error: unknown) => false {
  return (error) => {
    if (codeOf(error) !== code) throw error;
    return false;
  };
}

function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code;
}
