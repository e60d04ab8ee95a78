// The pages in docs/ are written for GitHub. This makes a site of them as they are.
import { existsSync, readFileSync } from "node:fs";
import path from "node:path";
import { slug } from "github-slugger";
import { defineConfig, type DefaultTheme, type MarkdownEnv, type MarkdownRenderer } from "vitepress";

const root = path.resolve(import.meta.dirname, "../../..");
const docs = path.join(root, "docs");
const repository = `https://github.com/${process.env.GITHUB_REPOSITORY ?? "ballastdb/ballast"}`;

function isPage(file: string): boolean {
  return file.startsWith(docs + path.sep) && file.endsWith(".md");
}

/** Returns where a link of a page leads on the site. What is no page stays in the repository. */
function target(page: string, link: string): string {
  if (/^([a-z]+:|#)/.test(link)) return link;
  return link.replace(/^[^#]+/, (relative: string): string => {
    const file = path.resolve(path.dirname(page), relative);
    if (!existsSync(file)) throw new Error(`${page} has a broken link: ${link}`);
    if (file === path.join(docs, "README.md")) return "/";
    return isPage(file) ? relative : `${repository}/blob/main/${path.relative(root, file)}`;
  });
}

function readAsGitHubDoes(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push("github", (state): void => {
    const page = (state.env as MarkdownEnv).path;
    for (const token of state.tokens.flatMap((block) => block.children ?? [])) {
      if (token.type === "link_open") token.attrSet("href", target(page, token.attrGet("href") ?? ""));
      if (token.type === "code_inline") token.attrSet("v-pre", ""); // {{ }} is text
    }
  });
}

/** Returns the sections of the manual's first page, each with the pages that it links to. */
function sidebar(): DefaultTheme.SidebarItem[] {
  const read = (page: string): string => readFileSync(path.join(docs, page), "utf8");
  return read("README.md").split(/^## /m).map((section, i) => {
    const pages = new Set(section.match(/(?<=\]\()\w[^)#]*\.md/g));
    return {
      text: i === 0 ? "Start" : section.split("\n")[0],
      collapsed: i > 0,
      items: [...pages].map((page) => ({ text: /^# (.*)/m.exec(read(page))?.[1].replaceAll("`", ""), link: `/${page}` })),
    };
  });
}

export default defineConfig({
  title: "Ballast",
  description: "A balance store that keeps money right on three or more machines",
  base: process.env.SITE_BASE,
  srcDir: docs,
  outDir: path.join(root, "dist/site"),
  cacheDir: path.join(root, ".cache/site"),
  rewrites: { "README.md": "index.md" },
  ignoreDeadLinks: "localhostLinks",
  markdown: { anchor: { slugify: slug }, attrs: { disable: true }, config: readAsGitHubDoes },
  themeConfig: {
    search: {
      provider: "local",
      options: {
        detailedView: true,
        // Most readers look for how to use a thing, not for its format.
        miniSearch: { searchOptions: { boostDocument: (id: string): number => (id.includes("/internals/") ? 0.2 : 1) } },
      },
    },
    nav: [{ text: "Runbooks", link: "/runbooks/README" }, { text: "Source", link: repository }],
    sidebar: sidebar(),
    outline: "deep",
  },
  // The pages become modules that import Vue, and they lie outside this package.
  vite: { resolve: { alias: { vue: path.join(root, "tools/site/node_modules/vue") } } },
});
