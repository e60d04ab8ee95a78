// Small comforts: every page works without them.
"use strict";

// The member writes times, charts and months in the browser's time zone, which it learns from a cookie.
function tellZone() {
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const cookie = `ballast-console-zone=${zone}`;
  const told = () => document.cookie.split("; ").includes(cookie);
  if (!zone || told()) return;
  document.cookie = `${cookie}; path=/console/; max-age=31536000; samesite=lax`;
  const shown = document.body.dataset.zone;
  if (told() && shown && shown !== zone && !new URLSearchParams(location.search).get("zone")) location.reload();
}

// A list of choices needs no button. But arrow keys change a list at each step, so then Enter submits it.
let isStepping = false;

document.addEventListener("keydown", ({ target, key }) => {
  if (!target.matches("select[data-submits]")) return;
  if (key === "Enter" && target.dataset.stepped) return target.form.requestSubmit();
  isStepping = key !== "Enter";
  setTimeout(() => (isStepping = false));
});

document.addEventListener("change", ({ target }) => {
  if (!target.matches("[data-submits]")) return;
  if (target.name === "at" && target.form.elements.day) target.form.elements.day.value = ""; // the later choice counts
  if (isStepping) target.dataset.stepped = "yes";
  else target.form.requestSubmit();
});

document.addEventListener("click", async (event) => {
  const command = event.target.closest("[data-copy]");
  if (!command || !navigator.clipboard) return;
  await navigator.clipboard.writeText(command.textContent);
  command.classList.add("copied");
  setTimeout(() => command.classList.remove("copied"), 1200);
});

// The search box may have the focus already. There, a slash is text only after another character, as in "acme/key-1".
document.addEventListener("keydown", (event) => {
  const search = document.getElementById("q");
  const typing = event.target === search ? search.selectionStart > 0 : event.target.closest("input, textarea, select");
  if (event.key !== "/" || event.ctrlKey || event.metaKey || event.altKey || typing) return;
  event.preventDefault();
  search.focus(); // scrolls to it
  search.select();
});

// How fast entries come follows from two looks.
function count(before, after) {
  const [was, is] = [before, after].map((part) => part.querySelector("[data-entries]").dataset);
  const seconds = (is.at - was.at) / 1e9;
  if (!was.entries || !is.entries) return; // a count is not known
  if (seconds > 0) after.querySelector("[data-rate]").textContent = Math.round(Math.max(0, is.entries - was.entries) / seconds);
}

// patch replaces only the nodes that have changed, so that the focus and a selection stay where they are.
function patch(shown, next) {
  const sameShape = shown.cloneNode().isEqualNode(next.cloneNode()) && shown.childNodes.length === next.childNodes.length;
  if (!sameShape) return shown.replaceWith(next);
  [...next.childNodes].forEach((child, i) => patch(shown.childNodes[i], child));
}

// A live part is fetched every few seconds while its tab is visible. It is marked as old if a fetch fails, or if none has
// succeeded lately, for example because the tab was hidden or the computer was asleep.
const [renewEvery, oldAfter] = [3000, 12_000]; // milliseconds
let renewedAt = Date.now();

async function renew() {
  const askedAt = Date.now();
  try {
    const answer = await fetch(location.href, { signal: AbortSignal.timeout(7000) });
    if (answer.status === 401) location.reload(); // the session has ended
    if (!answer.ok) throw answer;
    const next = new DOMParser().parseFromString(await answer.text(), "text/html").querySelector("[data-live]");
    const live = document.querySelector("[data-live]");
    count(live, next);
    patch(live, next);
    renewedAt = askedAt;
  } catch {
    renewedAt = 0;
  }
  checkAge();
}

function checkAge() {
  const age = Math.abs(Date.now() - renewedAt); // the clock may have been set back
  document.querySelector("[data-old]").hidden = age <= oldAfter;
}

async function keepRenewing() {
  document.addEventListener("visibilitychange", checkAge);
  setInterval(checkAge, 500);
  for (;;) {
    await new Promise((done) => setTimeout(done, renewEvery));
    if (!document.hidden) await renew();
  }
}

// A browser may keep a whole page for its Back button, although the page forbids caching.
addEventListener("pageshow", (event) => {
  if (event.persisted) location.reload();
});

tellZone();
if (document.querySelector("[data-live]")) keepRenewing();
