// Checkboxes for choosing among people, one page at a time.
import { html } from "./html.js";
import { Paged, pageRows } from "./paged.js";

/** @import { Person } from "./introductions.js" */
/** @import { FieldEvent } from "./types.js" */

/** @param {Person} person */
const nameOf = ({ user, name }) => name || user;

/** @param {{label: string, people: Person[], chosen: Set<string>, limit?: number, onTick: (user: string, on: boolean) => void}} props */
export function Ticks({ label, people, chosen, limit = Infinity, onTick }) {
  /** @param {Person} person */
  const row = (person) => html`<li key=${person.user}><label>
    <input type="checkbox" value=${person.user} checked=${chosen.has(person.user)} disabled=${chosen.size >= limit && !chosen.has(person.user)}
      onChange=${(/** @type {FieldEvent} */ e) => onTick(person.user, e.currentTarget.checked)} /><bdi>${nameOf(person)}</bdi></label></li>`;
  // A tick on another page still counts, so the user must be able to see it.
  const mayHideTicks = people.length > pageRows && chosen.size > 0;
  return html`<${Paged} label=${label} people=${people} nameOf=${nameOf}>${row}<//>
    ${mayHideTicks && html`<p class="sub ticked">Selected: ${people.filter(({ user }) => chosen.has(user)).map((person, i) => html`${i > 0 && ", "}<bdi>${nameOf(person)}</bdi>`)}</p>`}`;
}
