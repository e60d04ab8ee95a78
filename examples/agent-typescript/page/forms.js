// Calls the server, and runs forms. The page has a session cookie, and never talks to Ballast.
import { byId, formById } from "./view.js";

/** An answer of our server that is no success. After any other error, the request may have taken effect. */
export class ServerError extends Error {
  /** @param {number} status @param {string} message */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** @param {string} method @param {string} path @param {object} [body] @returns {Promise<unknown>} */
export async function call(method, path, body) {
  const request = { method, headers: { "Content-Type": "application/json" }, body: body && JSON.stringify(body) };
  const response = await fetch(path, { ...request, signal: AbortSignal.timeout(30_000) }).catch(() => undefined);
  const answer = await /** @type {Promise<{ error?: string }> | undefined} */ (response?.json())?.catch(() => undefined); // a proxy may send HTML
  if (response?.ok && answer) return answer;
  if (response && answer?.error) throw new ServerError(response.status, answer.error);
  throw new Error("We got no answer from the server. Please try again.");
}

/**
 * Runs one submission at a time. An error appears in the form. A success closes the form's dialog.
 * @param {string} id
 * @param {(fields: Record<string, FormDataEntryValue>) => Promise<void>} submit
 */
export function onSubmit(id, submit) {
  const form = formById(id);
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (form.ariaBusy === "true") return;
    form.ariaBusy = "true";
    showError(form, "");
    try {
      await submit(Object.fromEntries(new FormData(form)));
      form.closest("dialog")?.close();
    } catch (error) {
      showError(form, error instanceof Error ? error.message : String(error));
      /** @type {HTMLElement | null} */ (form.querySelector("h2[autofocus]"))?.focus();
    } finally {
      if (form.closest("dialog")) ignoreTaps();
      form.ariaBusy = "false";
    }
  };
}

/** Opens the dialog that has this form. @param {string} id */
export function openForm(id) {
  const form = formById(id);
  showError(form, "");
  form.closest("dialog")?.showModal();
  ignoreTaps();
}

/** Shows what a dialog will charge. @param {string} id @param {string} text */
export function showTerms(id, text) {
  if (byId(id).textContent !== text) ignoreTaps();
  byId(id).textContent = text;
}

// A second tap or Enter must not confirm a dialog, try a declined card again, or hit what lies beneath.
// So the page takes no taps for a moment after a dialog opens, gets its answer or closes. A held Enter
// counts once, and a dialog that opens or fails has the focus on its heading, where Enter does nothing.
const doubleTapMs = 600;
let tapTimer = 0;

function ignoreTaps() {
  document.body.style.pointerEvents = "none";
  clearTimeout(tapTimer);
  tapTimer = window.setTimeout(() => (document.body.style.pointerEvents = ""), doubleTapMs);
}

document.addEventListener("keydown", (event) => event.key === "Enter" && event.repeat && event.preventDefault());

/** @param {HTMLFormElement} form @param {string} text */
export function showError(form, text) {
  const line = form.querySelector(".error");
  if (line) line.textContent = text;
}

/** @param {{ title: string, text: string, button: string }} question @param {() => Promise<void>} action */
export function confirm({ title, text, button }, action) {
  byId("confirm-title").textContent = title;
  byId("confirm-text").textContent = text;
  byId("confirm-button").textContent = button;
  onSubmit("confirm", action);
  openForm("confirm");
}

let toastTimer = 0;

/** @param {string} text */
export function toast(text) {
  byId("toast").textContent = text;
  clearTimeout(toastTimer);
  toastTimer = window.setTimeout(() => (byId("toast").textContent = ""), 4000);
}

// A dialog stays open until its request is answered, because closing it would not stop the request.
for (const dialog of document.querySelectorAll("dialog")) {
  const isBusy = () => dialog.querySelector("[aria-busy=true]") !== null;
  dialog.querySelector("[data-close]")?.addEventListener("click", () => isBusy() || dialog.close());
  dialog.addEventListener("cancel", (event) => isBusy() && event.preventDefault());
  dialog.addEventListener("close", () => isBusy() && dialog.showModal()); // browsers obey a second Escape
  dialog.addEventListener("close", ignoreTaps);
}
