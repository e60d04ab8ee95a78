// The browser that all cases share, and the line to browser_test.go, which starts it with what it needs as JSON.
import { createInterface } from "node:readline";
import { chromium } from "playwright-core";

export const given = JSON.parse(process.argv[2]);
export const home = given.links.first.replace(/enter.*/, "");
export const patience = 120_000;

export const browser = await chromium.launch({
  executablePath: given.chromium,
  args: [
    "--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync", "--no-first-run",
    "--process-per-site", "--disable-gpu", // tabs then open quickly
  ],
});

// Nothing may run that a customer's name says, come from elsewhere, or be forbidden by our own policy.
export const wrong = [];

// newUser returns a browser profile without a session.
export async function newUser(options = {}) {
  const user = await browser.newContext({
    ignoreHTTPSErrors: true, // the browser's own list of authorities lacks the cluster's
    viewport: { width: 1280, height: 800 },
    timezoneId: "Europe/Berlin",
    locale: "en-GB",
    ...options,
  });
  user.setDefaultTimeout(patience);
  return user;
}

// openTab returns a tab that reports what must not happen.
export async function openTab(user) {
  const tab = await user.newPage();
  tab.on("dialog", (dialog) => { wrong.push(`a dialog: ${dialog.message()}`); dialog.dismiss(); });
  tab.on("pageerror", (error) => wrong.push(`an error: ${error}`));
  tab.on("console", (message) => { if (/Content Security Policy/.test(message.text())) wrong.push(message.text()); });
  tab.on("request", (request) => {
    if (!request.url().startsWith("data:") && !request.url().startsWith(home)) wrong.push(`a request to ${request.url()}`);
  });
  return tab;
}

export const context = await newUser();
export const page = await openTab(context);

export const tell = (line) => console.log(JSON.stringify(line));
const answers = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

// order asks the Go test to do something, and returns its answer.
export async function order(line) {
  tell(line);
  return JSON.parse((await answers.next()).value);
}

// newLink returns a sign-in link of the member that serves the pages, and the name of its token. Without a user, it is a reader's.
/** @type {(user?: string) => Promise<{ link: string, name: string }>} */
export async function newLink(user) {
  const { secret, name } = await order({ do: "make a session", user });
  const answer = await context.request.post(`${home}links`, { headers: { authorization: `Bearer ${secret}` } });
  return { link: new URL((await answer.json()).path, home).href, name };
}

// signIn returns a tab of a new browser profile with a session, and the name of its token.
/** @type {(user?: string) => Promise<{ tab: import("playwright-core").Page, name: string }>} */
export async function signIn(user) {
  const [tab, { link, name }] = [await openTab(await newUser()), await newLink(user)];
  await tab.goto(link);
  await see("Find a customer", tab);
  return { tab, name };
}

export const see = (text, where = page) => where.getByText(text).first().waitFor();
export const row = (text, where = page) => where.locator("tr", { hasText: text });

// follow clicks something and waits for the page that it leads to.
export const follow = (target) => Promise.all([target.page().waitForEvent("load"), target.click()]);
export const link = (name, where = page) => where.getByRole("link", { name, exact: true });
export const button = (name, where = page) => where.getByRole("button", { name, exact: true });
