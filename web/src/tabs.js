// The tabs at the foot of the panel.
import { html } from "./html.js";

const icons = {
  people: html`<circle cx="9" cy="8" r="3.5" /><path d="M2.5 20c0-4 3-6.5 6.5-6.5s6.5 2.5 6.5 6.5M16 4.8a3.3 3.3 0 0 1 0 6.4M18 14.2c2.2.8 3.5 2.9 3.5 5.8" />`,
  discover: html`<circle cx="12" cy="12" r="9" /><path d="M15.8 8.2l-2.2 5.4-5.4 2.2 2.2-5.4z" />`,
  rooms: html`<path d="M4 5h16v11H11l-4.5 4v-4H4z" />`,
  places: html`<path d="M12 21.5c4.7-4.5 7-8.4 7-11.7a7 7 0 0 0-14 0c0 3.3 2.3 7.2 7 11.7z" /><circle cx="12" cy="9.8" r="2.3" />`,
  track: html`<circle cx="5" cy="19" r="2" /><circle cx="19" cy="5" r="2" /><path d="M7 19h8.5a3.5 3.5 0 0 0 0-7h-7a3.5 3.5 0 0 1 0-7H17" />`,
  me: html`<circle cx="12" cy="8" r="4" /><path d="M4.5 21c0-4.5 3.3-7.5 7.5-7.5s7.5 3 7.5 7.5" />`,
};

/** The sections that have no tab, as [id, label]. */
export function More({ sections, onOpen }) {
  const open = (id) => {
    onOpen(id);
    requestAnimationFrame(() => document.getElementById("tab-panel").focus()); // the pressed button disappears
  };
  return sections.length > 0 && html`<div class="buttons more">${sections.map(([id, label]) => html`<button key=${id} id=${`open-${id}`} onClick=${() => open(id)}>
    <svg viewBox="0 0 24 24" aria-hidden="true">${icons[id]}</svg>${label}</button>`)}</div>`;
}

/** tabs are [id, label]; waiting says, by id, how many things wait there. */
export function Tabs({ tabs, waiting, tab, onTab }) {
  const onKey = (e) => {
    const by = { ArrowRight: 1, ArrowLeft: tabs.length - 1 }[e.key];
    if (!by) return;
    e.preventDefault();
    const next = tabs[(tabs.findIndex(([id]) => id === tab) + by) % tabs.length][0];
    onTab(next);
    document.getElementById(`tab-${next}`).focus();
  };
  return html`<div class="tabs" role="tablist" aria-label="Sections" onKeyDown=${onKey}>
    ${tabs.map(([id, label]) => html`<button key=${id} id=${`tab-${id}`} role="tab" aria-selected=${tab === id} aria-controls="tab-panel" tabindex=${tab === id ? 0 : -1} onClick=${() => onTab(id)}>
      <svg viewBox="0 0 24 24" aria-hidden="true">${icons[id]}</svg>${label}${waiting[id] > 0 && html` <span class="waiting">${waiting[id]}</span>`}</button>`)}
  </div>`;
}
