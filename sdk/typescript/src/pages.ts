import type { Fields } from "./encode.js";

/** The fields that say where the next page begins. An answer has them with `next_` in front. */
const positions = ["page_token", "before_sequence", "after_sequence"];

/** A list that fetches its pages while you iterate. Each page is retried like any read. */
export class Pages<Item, Page> implements AsyncIterable<Item> {
  readonly #read: (query: Fields) => Promise<Page>;
  readonly #query: Fields;
  readonly #list: keyof Page;

  constructor(read: (query: Fields) => Promise<Page>, query: Fields, list: keyof Page) {
    this.#read = read;
    this.#query = query;
    this.#list = list;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Item, void> {
    for await (const page of this.pages()) yield* page[this.#list] as Item[];
  }

  /** Yields whole answers, each with the position of the next page. A page may be empty. */
  async *pages(): AsyncGenerator<Page, void> {
    for (let query: Fields | undefined = this.#query; query; ) {
      const page: Page = await this.#read(query);
      const next = (name: string) => (page as Fields)[`next_${name}`];
      const position = positions.find(next);
      query = position === undefined ? undefined : { ...query, [position]: next(position) };
      yield page;
    }
  }

  /** Returns one whole answer, with the position of the next page. It may be empty although a page follows. */
  firstPage(): Promise<Page> {
    return this.#read(this.#query);
  }

  /** Returns all items, or the first `limit` of them. */
  async toArray(limit = Infinity): Promise<Item[]> {
    const items: Item[] = [];
    if (limit <= 0) return items;
    for await (const item of this) {
      if (items.push(item) >= limit) break;
    }
    return items;
  }
}

/** What a search has found. */
interface Found {
  entries: unknown[];
  refusals: unknown[];
  incomplete: boolean;
}

/** Returns the entries and refusals of all pages of a search as one answer. */
export async function joinPages<Page extends Found>(read: (query: Fields) => Promise<Page>, query: Fields): Promise<Page> {
  const pages: Page[] = [];
  for await (const page of new Pages(read, { ...query, page_size: query.page_size || 1000 }, "entries").pages()) pages.push(page);
  return {
    ...pages.at(-1)!,
    entries: pages.flatMap((page) => page.entries),
    refusals: pages.flatMap((page) => page.refusals),
    incomplete: pages.some((page) => page.incomplete),
  };
}
