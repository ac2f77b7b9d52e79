// A long list of people, one page at a time. The panel is redrawn as people move, so its cost must not grow with the list.
import { useRef, useState } from "preact/hooks";
import { html } from "./html.js";

/** @import { FieldEvent } from "./types.js" */

export const pageRows = 50;

/**
 * The rows of a page, counted from 0. A page beyond the end is the last one, because the list may have shrunk.
 * The selected person is added to any page, so that a pin on the map always opens its row.
 * @template {{user: string}} T
 * @param {T[]} people @param {(person: T) => string} nameOf @param {{query: string, page: number, selected: string}} view
 */
export function pageOf(people, nameOf, { query, page, selected }) {
  const wanted = query.trim().toLowerCase();
  const found = wanted ? people.filter((person) => nameOf(person).toLowerCase().includes(wanted)) : people;
  const last = Math.max(0, Math.ceil(found.length / pageRows) - 1);
  const at = Math.min(page, last);
  const rows = found.slice(at * pageRows, (at + 1) * pageRows);
  const range = found.length === 0 ? "No matches" : `${(at * pageRows + 1).toLocaleString()}–${(at * pageRows + rows.length).toLocaleString()} of ${found.length.toLocaleString()}`;
  const chosen = people.find(({ user }) => user === selected);
  if (chosen && !rows.includes(chosen)) rows.push(chosen);
  return { rows, at, last, range };
}

/**
 * A list that has a search field and page buttons if it exceeds a page.
 * @template {{user: string}} T
 * @param {{id?: string, label: string, people: T[], nameOf: (person: T) => string, selected?: string, children: (person: T) => unknown}} props
 *   children makes a row
 */
export function Paged({ id, label, people, nameOf, selected = "", children }) {
  const [query, setQuery] = useState("");
  const [page, setPage] = useState(0);
  const list = useRef(/** @type {HTMLElement | null} */ (null));
  const { rows, at, last, range } = pageOf(people, nameOf, { query, page, selected });
  const long = people.length > pageRows || query !== "";
  /** @param {FieldEvent} event */
  const search = ({ currentTarget }) => {
    setQuery(currentTarget.value);
    setPage(0);
  };
  /** Reading continues at the top of the new page. @param {number} to */
  const turn = (to) => {
    setPage(to);
    list.current?.focus({ preventScroll: true });
    list.current?.scrollTo(0, 0);
    list.current?.scrollIntoView({ block: "start" });
  };
  // The total changes as people come and go, so only the result of a search is announced.
  // The field belongs to no form, or Enter would submit one around the list.
  return html`
    ${long && html`<div class="inline inset search"><input form="" aria-label=${`Search by name: ${label}`} placeholder="Search by name" autocomplete="off" enterkeyhint="search" value=${query} onInput=${search} /></div>`}
    <ul class="rows" id=${id} ref=${list} aria-label=${label} tabindex=${long ? -1 : undefined}>${rows.map(children)}</ul>
    ${long && html`<div class="buttons pager" role="group" aria-label=${`Pages: ${label}`}>
      ${last > 0 && html`<button type="button" class="plain" disabled=${at === 0} onClick=${() => turn(at - 1)}>Previous</button>`}
      <span class="sub" aria-live=${query ? "polite" : "off"}>${range}</span>
      ${last > 0 && html`<button type="button" class="plain" disabled=${at === last} onClick=${() => turn(at + 1)}>Next</button>`}</div>`}`;
}
