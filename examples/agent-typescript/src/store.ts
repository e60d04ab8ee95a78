// Stands in for a table in your database, with a primary key and a JSON column.
import { createHash, randomUUID } from "node:crypto";
import { link, mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

export type Store = Awaited<ReturnType<typeof openStore>>;

const hasCode = (error: unknown, code: string) => (error as NodeJS.ErrnoException).code === code;

export async function openStore(dir: string) {
  await mkdir(dir, { recursive: true });
  const fileOf = (key: string[]) => join(dir, createHash("sha256").update(JSON.stringify(key)).digest("hex"));
  return {
    async get<T>(key: string[]): Promise<T | undefined> {
      try {
        return JSON.parse(await readFile(fileOf(key), "utf8")) as T;
      } catch (error) {
        if (!hasCode(error, "ENOENT")) throw error;
      }
    },

    /** Is INSERT ... ON CONFLICT DO NOTHING. Returns false if the key exists. */
    async add(key: string[], value: unknown): Promise<boolean> {
      const draft = join(dir, randomUUID());
      await writeFile(draft, JSON.stringify(value));
      try {
        await link(draft, fileOf(key)); // the file appears whole, or not at all
        return true;
      } catch (error) {
        if (!hasCode(error, "EEXIST")) throw error;
        return false;
      } finally {
        await rm(draft);
      }
    },

    /** Is INSERT ... ON CONFLICT DO UPDATE. */
    async set(key: string[], value: unknown): Promise<void> {
      const draft = join(dir, randomUUID());
      await writeFile(draft, JSON.stringify(value));
      await rename(draft, fileOf(key));
    },
  };
}
