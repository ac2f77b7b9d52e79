// The confirmations of destructive actions. Their words come from destructive.js, as the prop `what`.
import { useState } from "preact/hooks";
import { Dialog } from "./controls.js";
import { html } from "./html.js";

/** @import { Consequences } from "./destructive.js" */

/** @param {{kind: string, title: string, items: unknown[]}} props */
function List({ kind, title, items }) {
  const shown = items.filter(Boolean);
  return shown.length > 0 && html`<div class=${kind}><b>${title}</b><ul>${shown.map((item) => html`<li>${item}.</li>`)}</ul></div>`;
}

/** What an action ends and what stays. A form that is itself the confirmation shows only this. @param {{what: Consequences}} props */
export function Effects({ what: { warning, ends, stays } }) {
  return html`<div class="effects">${warning && html`<p>${warning}</p>`}
    <${List} kind="ends" title="What ends" items=${ends} /><${List} kind="stays" title="What stays" items=${stays} /></div>`;
}

/**
 * @param {{what: Consequences, onConfirm: () => void, onClose: () => void, alternative?: unknown, children?: unknown}} props
 *   alternative is a button for a milder action, and children are further choices
 */
export function Confirmation({ what, onConfirm, onClose, alternative, children }) {
  const cancel = html`<button type="button">Cancel</button>`;
  const confirm = html`<button type="button" class="danger" onClick=${() => onConfirm()}>${what.action}</button>`;
  return html`<${Dialog} label=${what.title} onClose=${onClose}><${Effects} what=${what} />${children}
    ${alternative ? html`<div class="buttons options">${confirm}${alternative}${cancel}</div>` : html`<div class="buttons">${cancel}${confirm}</div>`}<//>`;
}

/**
 * A button that asks before it acts.
 * @param {{label: string, subject?: string, what: Consequences, onConfirm: () => void, id?: string, class?: string}} props
 *   subject completes the label for screen readers
 */
export function Confirm({ label, subject = "", what, onConfirm, id, class: extra = "" }) {
  const [open, setOpen] = useState(false);
  return html`<button id=${id} class="plain ${extra}" onClick=${() => setOpen(true)}>${label}<span class="hidden"> ${subject}</span></button>
    ${open && html`<${Confirmation} what=${what} onConfirm=${onConfirm} onClose=${() => setOpen(false)} />`}`;
}
