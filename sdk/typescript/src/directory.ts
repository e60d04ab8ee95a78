// Keeps bills in files, so that they outlive their process. Workers share a directory without locks.
// It makes no hard links, because some volumes have none, such as Azure Files and the buckets of Cloud Run.
import { randomUUID } from "node:crypto";
import { accessSync, constants, mkdirSync } from "node:fs";
import { open, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { adoptAfterMs, type Bill, type Charge, hashOf, readBill, writeBill } from "./charge.js";
import type { Cluster } from "./cluster.js";
import type { Members } from "./members.js";
import { isUndecided, type Origin, Owner, readOrigin } from "./owner.js";
import { warn } from "./warn.js";

/** Writes take turns in so many lines, so that a burst of charges cannot use up the process's open files. */
const lines = 16;

interface LeftOver {
  bill: Bill;
  file: string;
  since: number;
  origin: Origin;
}

export class Directory {
  readonly owner: Owner;
  readonly #path: string;
  readonly #members: Members;
  readonly #unreadable = new Set<string>();
  readonly #lines = Array.from({ length: lines }, (): Promise<unknown> => Promise.resolve());

  constructor(path: string, members: Members) {
    this.#members = members;
    this.#path = resolve(path);
    mkdirSync(this.#path, { mode: 0o700, recursive: true });
    accessSync(this.#path, constants.W_OK); // fail now, and not during an outage
    this.owner = new Owner(members.urls);
  }

  /** Returns the bill's file, which another worker may have written. A new file has its cluster's tag, so no two clusters race for a name. */
  save(bill: Bill, cluster: Cluster): Promise<string> {
    return this.#inTurn(async () => {
      for (const tag of ["", this.owner.tag(undefined)]) {
        const earlier = this.#file(bill.id, `${tag}.charge`);
        if (await this.#isOwn(earlier, cluster)) return earlier;
      }
      return this.#writeTagged(bill, cluster);
    });
  }

  /**
   * Replaces a file that was written before the client knew its cluster's id, and returns the new file.
   * The name changes too, because another cluster's new client at the same addresses would use the old name.
   */
  nameCluster(bill: Bill, cluster: Cluster, file: string): Promise<string> {
    return this.#inTurn(async () => {
      const named = await this.#writeTagged(bill, cluster);
      if (named !== file) await rm(file, { force: true });
      return named;
    });
  }

  /** Removes a bill. It notes first what is uncharged, and returns false if another worker has done that. */
  async settle(bill: Bill, cluster: Cluster, loss: Charge | undefined, file: string | undefined): Promise<boolean> {
    let isFirst = true;
    if (loss?.error) {
      const note = this.#file(bill.id, `${this.owner.tag(cluster.id)}.uncharged`);
      const text = writeBill(bill, { ...this.owner.fields(cluster), uncharged: loss.uncharged, reason: loss.error.code });
      isFirst = await this.#inTurn(() => this.#note(note, text));
    }
    if (file) await rm(file, { force: true });
    return isFirst;
  }

  /**
   * Returns bills that their workers have not settled, each with its file and the time of that file.
   * While the cluster is out of reach, it goes by the addresses, so the caller must check each origin before it sends.
   */
  async leftOver(knownIds: string[], most: number): Promise<LeftOver[]> {
    let identifying: Promise<void> | undefined;
    const known = new Set(knownIds.map(stem));
    const found: LeftOver[] = [];
    for (const name of await readdir(this.#path)) {
      const file = join(this.#path, name);
      if (found.length >= most) break;
      if (!name.endsWith(".charge") || known.has(stemOf(file))) continue;
      try {
        const { mtimeMs } = await stat(file);
        if (Math.abs(Date.now() - mtimeMs) < adoptAfterMs) continue;
        const [bill, origin] = await this.#read(file);
        if (isUndecided(origin, this.#members.cluster)) await (identifying ??= this.#members.identify());
        const { cluster } = this.#members;
        if (this.owner.owns(origin, cluster)) found.push({ bill, file, since: mtimeMs, origin });
        else if (!isUndecided(origin, cluster)) this.owner.warnOfForeign(origin, file);
      } catch (error) {
        if (codeOf(error) === "ENOENT" || this.#unreadable.has(file)) continue; // settled by another worker, or reported
        this.#unreadable.add(file);
        warn(`The charge in ${file} cannot be read, and is not sent. Check the file: ${String(error)}`);
      }
    }
    return found;
  }

  #file(id: string, ending: string): string {
    return join(this.#path, stem(id) + ending);
  }

  async #writeTagged(bill: Bill, cluster: Cluster): Promise<string> {
    const file = this.#file(bill.id, `${this.owner.tag(cluster.id)}.charge`);
    await this.#write(file, writeBill(bill, this.owner.fields(cluster)));
    return file;
  }

  /** Reports whether the file exists, and is certain to have this cluster's charge. */
  async #isOwn(file: string, cluster: Cluster): Promise<boolean> {
    try {
      const origin = readOrigin(await readFile(file, "utf8"));
      return !isUndecided(origin, cluster) && this.owner.owns(origin, cluster);
    } catch {
      return false;
    }
  }

  async #read(file: string): Promise<[Bill, Origin]> {
    const text = await readFile(file, "utf8");
    const bill = readBill(text);
    if (stemOf(file) !== stem(bill.id)) throw new Error("its name does not belong to its id");
    return [bill, readOrigin(text)];
  }

  #inTurn<T>(write: () => Promise<T>): Promise<T> {
    const written = this.#lines.shift()!.then(write);
    this.#lines.push(written.catch(() => {}));
    return written;
  }

  /** Returns true for only one worker. That one may die before it has written the note, so each tries. */
  async #note(file: string, text: string): Promise<boolean> {
    const isFirst = await writeFile(file, "", { flag: "wx", mode: 0o600 }).then(() => true, falseFor("EEXIST"));
    await this.#write(file, text);
    return isFirst;
  }

  /** Writes a whole file at once, unless the file has content already. */
  async #write(file: string, text: string): Promise<void> {
    if (await stat(file).then(({ size }) => size > 0, falseFor("ENOENT"))) return;
    const draft = join(this.#path, `${randomUUID()}.tmp`);
    try {
      await sync(draft, `${text}\n`);
      await rename(draft, file);
    } finally {
      await rm(draft, { force: true });
    }
    if (process.platform !== "win32") await sync(this.#path); // Windows cannot sync a directory
  }
}

function stem(id: string): string {
  return hashOf(id).slice(0, 32);
}

/** Returns the part of a file's name that comes from its id, without an owner's tag. */
function stemOf(file: string): string {
  return basename(file, ".charge").replace(/-.*/, "");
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
