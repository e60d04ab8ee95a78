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

// A list of choices needs no button.
document.addEventListener("change", (event) => {
  if (event.target.matches("[data-submits]")) event.target.form.requestSubmit();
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

// A live part is fetched anew every few seconds, while somebody looks and has nothing in it selected.
async function renew() {
  const live = document.querySelector("[data-live]");
  const lost = document.querySelector("[data-lost]");
  if (document.hidden || !getSelection().isCollapsed || live.contains(document.activeElement)) return;
  try {
    const answer = await fetch(location.href, { signal: AbortSignal.timeout(7000) });
    if (answer.status === 401) return location.reload(); // the session has ended
    if (!answer.ok) throw answer;
    const next = new DOMParser().parseFromString(await answer.text(), "text/html").querySelector("[data-live]");
    count(live, next);
    live.replaceWith(next);
    lost.hidden = true;
  } catch {
    lost.hidden = false;
  }
}

tellZone();
if (document.querySelector("[data-live]")) {
  (async () => {
    for (;;) {
      await new Promise((done) => setTimeout(done, 3000));
      await renew();
    }
  })();
}
