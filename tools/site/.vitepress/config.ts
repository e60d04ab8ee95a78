// The pages in docs/ are written for GitHub. This makes a site of them as they are.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { slug } from "github-slugger";
import { defineConfig, type DefaultTheme, type MarkdownEnv, type MarkdownRenderer, type SiteConfig } from "vitepress";

const root = path.resolve(import.meta.dirname, "../../..");
const docs = path.join(root, "docs");
const repository = `https://github.com/${process.env.GITHUB_REPOSITORY ?? "ballastdb/ballast"}`;
const logo = `data:image/svg+xml;base64,${readFileSync(path.join(docs, "logo.svg"), "base64")}`;

function isPage(file: string): boolean {
  return file.startsWith(docs + path.sep) && file.endsWith(".md");
}

function inRepository(file: string): string {
  return `${repository}/blob/main/${path.relative(root, file)}`;
}

/** Returns where a link of a page leads on the site. What is no page stays in the repository. */
function target(page: string, link: string): string {
  if (/^([a-z]+:|#)/.test(link)) return link;
  return link.replace(/^[^#]+/, (relative: string): string => {
    const file = path.resolve(path.dirname(page), relative);
    if (!existsSync(file)) throw new Error(`${page} has a broken link: ${link}`);
    if (file === path.join(docs, "README.md")) return "/";
    return isPage(file) ? relative : inRepository(file);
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

/** Gives each cell the heading of its column, which style.css shows on a phone. */
function labelCells(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push("labels", ({ tokens }): void => {
    let headings: string[] = [];
    let column = 0;
    for (const [i, token] of tokens.entries()) {
      if (token.type === "table_open") headings = [];
      if (token.type === "tr_open") column = 0;
      if (token.type === "th_open") headings.push((tokens[i + 1].children ?? []).map((child) => child.content).join(""));
      if (token.type === "td_open") token.attrSet("data-label", headings[column++]);
    }
  });
}

/** Reports whether a line of a code block is a part of a table or a diagram, which must not wrap. */
function isAligned(language: string, line: string): boolean {
  return !/^(\$|ballast) /.test(line) && ["console", "text", ""].includes(language) && /\S {2}|[\u2500-\u25ff]/.test(line);
}

function read(page: string): string {
  return readFileSync(path.join(docs, page), "utf8");
}

function titleOf(page: string): string {
  return /^# (.*)/m.exec(read(page))?.[1].replaceAll("`", "") ?? page;
}

/** A part of the menu. Its pages are paths below docs/. */
interface Section {
  title: string;
  pages: string[];
}

/** Returns the pages that a text links to from its first list on, in its own folder or below. */
function listedPages(text: string): string[] {
  const lists = text.slice(text.search(/^(-|1\.) /m));
  return [...new Set(lists.match(/(?<=\]\()\w[^)#]*\.md/g))];
}

/** Returns the lists of the manual's first page, with the runbooks after the list on operating. */
function menu(): Section[] {
  const parts = read("README.md").split(/^## /m).slice(1);
  const sections = parts.map((part) => ({ title: part.split("\n")[0], pages: listedPages(part) }));
  const runbooks = listedPages(read("runbooks/README.md")).map((page) => `runbooks/${page}`);
  const operating = sections.findIndex((section) => section.title === "Operating");
  sections.splice(operating + 1, 0, { title: "Runbooks", pages: runbooks });
  return sections;
}

/** These sections have a menu of their own. All others form the manual's menu. */
const companions = ["Recipes", "Moving in", "Reference"];

function companionSections(): Section[] {
  return companions.map((title) => {
    const section = menu().find((found) => found.title === title);
    if (!section) throw new Error(`docs/README.md has no section "${title}"`);
    return section;
  });
}

function sidebarItem(section: Section, position: number): DefaultTheme.SidebarItem {
  return {
    text: section.title,
    collapsed: position > 0,
    items: section.pages.map((page) => ({ text: titleOf(page), link: `/${page}` })),
  };
}

/** Returns the menu for each page. The longest path that matches counts, so "/" has all other pages. */
function sidebars(): DefaultTheme.SidebarMulti {
  const manual = menu().filter((section) => !companions.includes(section.title));
  const byPage: DefaultTheme.SidebarMulti = {};
  for (const section of companionSections()) {
    for (const page of section.pages) byPage[`/${page}`] = [sidebarItem(section, 0)];
  }
  return { ...byPage, "/": manual.map(sidebarItem) };
}

function navigation(): DefaultTheme.NavItem[] {
  return [
    { text: "Manual", link: "/" },
    { text: "Runbooks", link: "/runbooks/README" },
    ...companionSections().map((section) => ({ text: section.title, link: `/${section.pages[0]}` })),
    { text: "Source", link: repository },
  ];
}

/** Returns a page's Markdown with links that work from anywhere on the site. Code stays as it is. */
function forModels(page: string, base: string): string {
  return read(page).replace(/```[^]*?```|`[^`]*`|(?<=\]\()(?![a-z]+:)([^)#]*)(?=[)#])/g, (code: string, relative?: string): string => {
    if (relative === undefined) return code;
    const file = path.resolve(docs, path.dirname(page), relative || path.basename(page));
    return isPage(file) ? base + path.relative(docs, file) : inRepository(file);
  });
}

/** Writes the menu as llms.txt, and every page as Markdown: by itself, and together in llms-full.txt. */
function writeForModels({ outDir, pages, site }: SiteConfig): void {
  const index = [`# ${site.title}`, "", `> ${site.description}`, "", `[llms-full.txt](${site.base}llms-full.txt) has the text of all pages.`];
  for (const section of menu()) {
    index.push("", `## ${section.title}`, "");
    index.push(...section.pages.map((page) => `- [${titleOf(page)}](${site.base}${page})`));
  }
  writeFileSync(path.join(outDir, "llms.txt"), index.join("\n") + "\n");

  const inOrder = new Set(["README.md", ...menu().flatMap((section) => section.pages), ...pages]);
  const texts = [...inOrder].map((page) => `<!-- docs/${page} -->\n\n${forModels(page, site.base)}`);
  writeFileSync(path.join(outDir, "llms-full.txt"), texts.join("\n"));
  for (const page of inOrder) writeFileSync(path.join(outDir, page), forModels(page, site.base));
}

export default defineConfig({
  title: "Ballast",
  description: "A database for prepaid balances: credit, holds, budgets and top-ups",
  head: [["link", { rel: "icon", href: logo }]],
  base: process.env.SITE_BASE,
  srcDir: docs,
  outDir: path.join(root, "dist/site"),
  cacheDir: path.join(root, ".cache/site"),
  rewrites: { "README.md": "index.md" },
  ignoreDeadLinks: "localhostLinks",
  buildEnd: writeForModels,
  markdown: {
    anchor: { slugify: slug },
    attrs: { disable: true },
    config: (markdown): void => void markdown.use(readAsGitHubDoes).use(labelCells),
    codeTransformers: [
      {
        line(node, number): void {
          if (isAligned(this.options.lang, this.source.split("\n")[number - 1])) this.addClassToHast(node, "aligned");
        },
      },
    ],
  },
  themeConfig: {
    logo,
    search: {
      provider: "local",
      options: {
        detailedView: true,
        miniSearch: {
          searchOptions: {
            boostDocument: (_id: string, _term: string, section?: Record<string, unknown>): number => {
              return Array.isArray(section?.titles) && section.titles.length === 0 ? 2 : 1; // a page's top has no titles above it
            },
          },
        },
      },
    },
    nav: navigation(),
    sidebar: sidebars(),
    outline: "deep",
  },
  // The pages become modules that import Vue, and they lie outside this package.
  vite: { resolve: { alias: { vue: path.join(root, "tools/site/node_modules/vue") } } },
});
