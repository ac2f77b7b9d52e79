// Controls that several tabs use.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { APIError, messageOf } from "./api.js";
import { html } from "./html.js";

/** Tracks an action that calls the server: whether it is running, and why it failed. */
export function useRequest() {
  const idle = { busy: false, error: "", status: 0 };
  const [state, setState] = useState(idle);
  /** @param {() => Promise<unknown>} action */
  const run = async (action) => {
    setState({ ...idle, busy: true });
    try {
      await action();
      setState(idle);
    } catch (error) {
      setState({ busy: false, error: messageOf(error), status: error instanceof APIError ? error.status : 0 });
    }
  };
  return { ...state, run };
}

/**
 * A modal dialog with a title. Each of its buttons closes it before acting, so that the action can move the focus.
 * @param {{label: string, onClose: () => void, children: unknown}} props
 */
export function Dialog({ label, onClose, children }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const close = (/** @type {Event} */ { target }) => target instanceof HTMLButtonElement && dialog.current?.close();
  return html`<dialog ref=${dialog} aria-label=${label} onClose=${onClose} onClickCapture=${close}><h2 tabindex="-1" autofocus>${label}</h2>${children}</dialog>`;
}

/** Focuses the list if the control that opened a closed dialog is gone. @param {HTMLDialogElement | null} dialog */
export function refocusAfter(dialog) {
  const lost = document.activeElement === document.body || dialog?.contains(document.activeElement);
  if (lost) document.getElementById("tab-panel")?.focus({ preventScroll: true });
}

/**
 * A value with a button that copies it.
 * @param {{label: string, value: string, children?: unknown}} props children replace the plain text
 */
export function Copyable({ label, value, children }) {
  const text = useRef(/** @type {HTMLElement | null} */ (null));
  const [result, setResult] = useState("");
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(value);
      setResult("Copied");
    } catch {
      // The Clipboard API needs HTTPS and permission.
      if (text.current) getSelection()?.selectAllChildren(text.current);
      setResult(document.execCommand("copy") ? "Copied" : "Selected");
    }
  };
  return html`<div class="copyable"><span class="who"><span class="sub">${label}</span><code ref=${text}>${children ?? value}</code></span>
    <button class="plain" aria-live="polite" onClick=${copy} onBlur=${() => setResult("")}>${result || "Copy"}<span class="hidden"> ${label}</span></button></div>`;
}
