// Reporting a person to the operator.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Effects } from "./confirm.js";
import { refocusAfter, useRequest } from "./controls.js";
import { destructive } from "./destructive.js";
import { html } from "./html.js";
import { limitOf } from "./limit.js";

/** @import { FieldEvent, Live } from "./types.js" */

/** @param {{live: Live, id: string, name: string}} props id is that of a stranger, a greeting or a user */
export function ReportButton({ live, id, name }) {
  if (!live.settings?.strangers) return null;
  return html`<button class="plain report" onClick=${() => live.discovery.setReporting({ id, name })}>Report<span class="hidden"> ${name}</span></button>`;
}

/**
 * It belongs to the page and not to the person's row, which that person can remove by leaving or blocking.
 * @param {{live: Live, person: {id: string, name: string}}} props
 */
export function ReportDialog({ live, person: { id, name } }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const [reason, setReason] = useState("");
  const length = limitOf(reason, 500);
  const [limited, setLimited] = useState(false);
  const { busy, error, run } = useRequest();
  useLayoutEffect(() => dialog.current?.showModal(), []);
  useLayoutEffect(() => void (limited && dialog.current?.querySelector("button")?.focus()), [limited]); // the form is gone
  const close = () => dialog.current?.close();
  const onClose = () => {
    live.discovery.setReporting(undefined);
    refocusAfter(dialog.current);
  };
  /** @param {Event} e */
  const submit = (e) => {
    e.preventDefault();
    run(() => live.discovery.report({ id, name }, reason.trim()).then((sent) => (sent ? close() : setLimited(true)), (/** @type {{code?: string}} */ error) => {
      throw error.code === "not_found" ? new Error("This person can no longer be reported here. Contact the operator of this service.") : error;
    }));
  };
  if (limited) {
    return html`<dialog ref=${dialog} aria-label=${`Report ${name}`} onClose=${onClose}><div id="report-limit">
      <p role="alert"><b><bdi>${name}</bdi> is blocked, but your report was not sent.</b> You can report 20 people a day.
        Report them tomorrow under Discover, Blocked, or contact the operator of this service.</p>
      <div class="buttons"><button class="primary" onClick=${close}>Close</button></div></div></dialog>`;
  }
  const { title, action } = destructive.report({ name });
  return html`<dialog ref=${dialog} aria-label=${title} onClose=${onClose}><form onSubmit=${submit}>
    <h2>${title}</h2><${Effects} what=${destructive.report({ name })} />
    <div class="field"><label for="report-reason">What happened?</label>
      <input id="report-reason" required ref=${length.ref} autocomplete="off" value=${reason} onInput=${(/** @type {FieldEvent} */ e) => setReason(e.currentTarget.value)} />${length.counter}</div>
    <p class="wrong" role="alert">${error}</p>
    <div class="buttons"><button type="button" onClick=${close}>Cancel</button><button class="danger" disabled=${busy}>${action}</button></div>
  </form></dialog>`;
}
