// Keeps bills in files, so that they outlive their process. Workers share a directory without locks.
import { randomUUID } from "node:crypto";
import { accessSync, constants, mkdirSync } from "node:fs";
import { link, open, readdir, readFile, rm, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { readAmount } from "./amount.js";
import { adoptAfterMs, type Bill, type Charge, hashOf, holdStates } from "./charge.js";
import { checkId, encodeBody } from "./encode.js";
import { warn } from "./warn.js";

const version = 1;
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
    return this.#createInTurn(this.#file(bill.id), bill);
  }

  /** Removes a bill. It notes first what is uncharged, and returns false if another worker has done that. */
  async settle(bill: Bill, { error, uncharged }: Charge): Promise<boolean> {
    const isFirst = !error || (await this.#createInTurn(this.#file(bill.id, "uncharged"), { ...bill, uncharged, reason: error.code }));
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
    const { version: found, ...bill } = JSON.parse(await readFile(file, "utf8")) as Bill & { version: unknown };
    if (found !== version) throw new Error(`it does not have version ${version}`);
    const hasTypes = typeof bill.account === "string" && [bill.details, bill.capture].every((part) => part && typeof part === "object");
    const isEmpty = readAmount(bill.amount) === 0n;
    const isComplete = hasTypes && (bill.hold === "refund" ? typeof bill.details.charge === "string" : !isEmpty);
    if (!isComplete || !holdStates.includes(bill.hold)) throw new Error("a field is wrong");
    if (file !== this.#file(checkId(bill.id))) throw new Error("its name does not belong to its id");
    encodeBody(bill);
    return bill;
  }

  #createInTurn(file: string, fields: object): Promise<boolean> {
    const created = this.#lines.shift()!.then(() => this.#create(file, fields));
    this.#lines.push(created.catch(() => {}));
    return created;
  }

  async #create(file: string, fields: object): Promise<boolean> {
    const draft = join(this.#path, `${randomUUID()}.tmp`);
    try {
      await sync(draft, `${JSON.stringify({ version, ...fields })}\n`);
      await link(draft, file);
    } catch (error) {
      if (codeOf(error) === "EEXIST") return false;
      throw error;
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

function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException).code;
}
