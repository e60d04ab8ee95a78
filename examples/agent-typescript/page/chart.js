// Usage by day and model, as stacked bars. The legend shows the chosen day, or else all days.
// Refunds have a figure of their own, because a refund may be for another day's usage.
import { byId, dayMs, element, number, shortDate, titleOf } from "./view.js";

/** @import { Overview } from "../src/overview.js" */
/** @typedef {{ date: string, used: number[], refunded: number }} Day */

const shownDays = 30;

/** @param {number[]} numbers */
const sum = (numbers) => numbers.reduce((total, next) => total + next, 0);

/** Returns the last days with their usage by code. Ballast leaves out days without usage. @param {Overview} overview */
export function daysOf({ now, usage, catalog }) {
  const local = new Date(now);
  const today = Date.UTC(local.getFullYear(), local.getMonth(), local.getDate());
  return Array.from({ length: shownDays }, (_, i) => {
    const date = new Date(today - (shownDays - 1 - i) * dayMs).toISOString().slice(0, 10);
    const rows = usage.filter((row) => row.date === date);
    const used = catalog.codes.map((code) => Number(rows.find((row) => row.code === code)?.used ?? 0));
    return { date, used, refunded: sum(rows.map((row) => Number(row.refunded))) };
  });
}

/** @param {Day[]} days */
export const totalOf = (days) => sum(days.flatMap((day) => day.used));

/** @param {Overview} overview */
export function showChart(overview) {
  const chart = byId("chart");
  const days = daysOf(overview);
  const top = roundUp(Math.max(10, ...days.map((day) => sum(day.used))));
  const bars = days.map((day, i) => bar(day, top, i % 7 === 0));
  chart.replaceChildren(...[0, top / 2, top].map((value) => gridline(value, top)), ...bars);

  /** @type {number | undefined} */
  let chosen;
  /** @param {number} [index] */
  function choose(index) {
    chosen = index;
    bars.forEach((bar, i) => bar.classList.toggle("chosen", i === index));
    const day = days[index ?? -1];
    showLegend(overview, day ? shortDate(day.date) : `Last ${shownDays} days`, day ? [day] : days);
  }
  choose();
  bars.forEach((bar, i) => (bar.onpointerenter = () => choose(i)));
  chart.onmouseleave = chart.onblur = () => choose();
  chart.onkeydown = (event) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (step) choose(Math.max(0, Math.min(shownDays - 1, (chosen ?? shownDays) + step)));
  };
}

/** Returns a round number whose half is whole. @param {number} value at least 10 */
function roundUp(value) {
  const step = 10 ** Math.floor(Math.log10(value));
  return Math.ceil(value / step) * step;
}

/** @param {Day} day @param {number} top @param {boolean} hasLabel */
function bar({ date, used }, top, hasLabel) {
  const column = element("div.day");
  for (const [series, credits] of used.entries()) {
    if (credits <= 0) continue;
    const part = element(`div.series-${series}`);
    part.style.height = `${(100 * credits) / top}%`;
    column.append(part);
  }
  if (hasLabel) column.append(element("span", shortDate(date)));
  return column;
}

/** @param {number} value @param {number} top */
function gridline(value, top) {
  const line = element("div.gridline", element("span", value.toLocaleString("en-US", { notation: "compact" })));
  line.style.bottom = `${(100 * value) / top}%`;
  return line;
}

/** @param {Overview} overview @param {string} period @param {Day[]} days */
function showLegend({ catalog: { codes }, usage }, period, days) {
  const total = element("div", element("small", period), element("strong", `${number(totalOf(days))} credits`));
  const parts = codes.map((code, series) => {
    const used = sum(days.map((day) => day.used[series] ?? 0));
    return element("div", element("small", element(`i.series-${series}`), titleOf(code)), element("strong", number(used)));
  });
  const refunded = sum(days.map((day) => day.refunded));
  const hasRefunds = usage.some((row) => Number(row.refunded) > 0); // on any day, so that the chart does not move under the finger
  if (hasRefunds) parts.push(element("div", element("small", "Refunded"), element("strong", number(refunded))));
  byId("legend").replaceChildren(total, ...parts);
}
