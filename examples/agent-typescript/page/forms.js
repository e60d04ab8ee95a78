// Calls the server, and runs forms. The page has a session cookie, and never talks to Ballast.
import { byId, formById } from "./view.js";

export class SignedOutError extends Error {}

/** @param {string} method @param {string} path @param {object} [body] @returns {Promise<unknown>} */
export async function call(method, path, body) {
  const request = { method, headers: { "Content-Type": "application/json" }, body: body && JSON.stringify(body) };
  const response = await fetch(path, request).catch(() => {
    throw new Error("We cannot reach the server. Please try again.");
  });
  if (response.ok) return response.json();
  if (response.status === 401) throw new SignedOutError("Please sign in.");
  const { error } = await /** @type {Promise<{ error: string }>} */ (response.json());
  throw new Error(error);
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
    } finally {
      form.ariaBusy = "false";
    }
  };
}

/** Opens the dialog that has this form. @param {string} id */
export function openForm(id) {
  const form = formById(id);
  showError(form, "");
  form.closest("dialog")?.showModal();
}

/** @param {HTMLFormElement} form @param {string} text */
function showError(form, text) {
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

for (const button of document.querySelectorAll("[data-close]")) {
  button.addEventListener("click", () => button.closest("dialog")?.close());
}
