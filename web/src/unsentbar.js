// Tells of calls that wait for the server, and of those that it has refused.
import { html } from "./html.js";

/** @import { Live } from "./types.js" */

const labels = { reply: "Your message to", report: "Your report about", withdrawal: "The withdrawal of your greetings" };

/** @param {{live: Live}} props */
export function UnsentBar({ live: { unsent } }) {
  const waiting = unsent.delayed && unsent.describe();
  const refused = unsent.all.filter(({ refusal }) => refusal);
  return html`${waiting && html`<div class="bar warning" id="unsent"><span class="who" role="status">
      <span><b>Not sent yet:</b> <bdi>${waiting}</bdi>. Kith keeps trying while this page is open.</span></span></div>`}
    ${refused.map(({ key, kind, name, text, refusal }) => html`<div class="bar warning unsendable" key=${key}>
      <span class="who" role="alert"><b>${labels[kind]} <bdi>${name}</bdi> was not sent.</b><span>${refusal}</span><bdi>${text}</bdi></span>
      <button class="plain" onClick=${() => unsent.discard((item) => item.key === key)}>Discard</button></div>`)}`;
}
