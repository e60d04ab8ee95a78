// Builds elements, and formats numbers and dates.

export const timezone = Intl.DateTimeFormat().resolvedOptions().timeZone;
const locale = "en-US";
export const dayMs = 24 * 60 * 60 * 1000;

/**
 * Makes an element. A string becomes a text node, and is never read as HTML.
 * @param {string} tag a tag and its classes, such as "div.fill.high"
 * @param {(Node | string)[]} children
 */
export function element(tag, ...children) {
  const [name = "", ...classes] = tag.split(".");
  const made = document.createElement(name);
  made.classList.add(...classes);
  made.append(...children);
  return made;
}

/** @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
/** @param {string} id */
export const formById = (id) => /** @type {HTMLFormElement} */ (byId(id));
/** @param {string} id */
export const inputById = (id) => /** @type {HTMLInputElement} */ (byId(id));
/** @param {string} id */
export const dialogById = (id) => /** @type {HTMLDialogElement} */ (byId(id));

/** @param {string | number | bigint} credits */
export const number = (credits) => BigInt(credits).toLocaleString(locale).replace("-", "−");

/** @param {string | number} price @param {string} currency */
export const money = (price, currency) => Math.abs(Number(price)).toLocaleString(locale, { style: "currency", currency });

/** @param {number} count @param {string} noun */
export const counted = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** Formats an instant in the customer's time zone. @param {string} time */
export const longDate = (time) => new Date(time).toLocaleDateString(locale, { dateStyle: "medium" });

/** Formats a day such as 2027-01-31, which is already in the customer's time zone. @param {string} date */
export const shortDate = (date) => new Date(date).toLocaleDateString(locale, { month: "short", day: "numeric", timeZone: "UTC" });

/** Turns "web-search" into "Web search". @param {string} name */
export const titleOf = (name) => name.charAt(0).toUpperCase() + name.slice(1).replaceAll("-", " ");
