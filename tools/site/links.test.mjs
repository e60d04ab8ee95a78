// Follows the links that a language model finds on the built site, beginning with llms.txt.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { createMarkdownRenderer } from "vitepress";

const root = new URL("../../", import.meta.url);
const site = new URL(process.env.SITE_BASE || "/", "https://site.test").href;
const repository = `https://github.com/${process.env.GITHUB_REPOSITORY ?? "ballastdb/ballast"}/blob/main/`;
const markdown = await createMarkdownRenderer(".", { attrs: { disable: true } });

/** @type {(url: string) => URL | undefined} Returns the file behind a URL of the site or of the repository. */
function fileOf(url) {
  if (url.startsWith(site)) return new URL(`dist/site/${url.slice(site.length)}`, root);
  return url.startsWith(repository) ? new URL(url.slice(repository.length), root) : undefined;
}

/** @type {(page: string) => string[]} */
function linksOf(page) {
  const tokens = markdown.parse(readFileSync(fileOf(page), "utf8"), {}).flatMap((block) => block.children ?? []);
  const links = tokens.flatMap((token) => token.attrGet("href") ?? token.attrGet("src") ?? []);
  return links.map((link) => new URL(link, page).href.replace(/#.*/, ""));
}

test("llms.txt and the texts that it leads to have no dead links", () => {
  const [pages, dead] = [new Set([`${site}llms.txt`]), []];
  for (const page of pages) {
    for (const link of linksOf(page)) {
      const file = fileOf(link);
      if (file ? !existsSync(file) : link.startsWith("https://site.test/")) dead.push(`${page} links to ${link}`);
      else if (link.startsWith(site) && /\.(md|txt)$/.test(link)) pages.add(link);
    }
  }
  assert.ok(pages.has(`${site}llms-full.txt`) && pages.has(`${site}runbooks/damaged.md`));
  assert.equal(dead.length, 0, dead.join("\n"));
});
