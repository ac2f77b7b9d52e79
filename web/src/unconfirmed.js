// Shows the choices that the server has not confirmed, or has refused.
import { messageOf } from "./api.js";
import { html } from "./html.js";

/** @import { Message } from "./choices.js" */
/** @import { Live } from "./types.js" */

/** Stays over the map until every choice is answered. A waiting SOS has its own banner. @param {{live: Live}} props */
export function ChoiceBanners({ live: { choices } }) {
  const waiting = choices.overdue.filter(({ type }) => type !== "sos");
  const dismiss = () => {
    document.getElementById("panel")?.focus(); // the pressed button disappears
    choices.dismiss();
  };
  return html`${choices.refused.length > 0 && html`<div class="banner choices" id="refused">
      ${choices.refused.map(({ key, message, error }) => html`<p key=${key} role="alert"><b>The server refused ${choices.describe([message])}.</b>
        ${message.type === "sos" ? " Call for help in another way. " : " "}${messageOf(error)}</p>`)}
      <div class="buttons"><button onClick=${dismiss}>Dismiss</button></div></div>`}
    ${waiting.length > 0 && html`<div class="banner choices" id="choices">
      <p role="alert"><b>Waiting for the server:</b> ${choices.describe(waiting)}. Others may still see your last location.</p>
      <p>Until it confirms, this browser sends no new location, but your other devices may. Keep this page open.</p></div>`}`;
}

/**
 * Marks a control whose choice waits. The banner announces it, so this is no live region.
 * @param {{live: Live, about: (message: Message) => boolean}} props
 */
export function Unconfirmed({ live: { choices }, about }) {
  const waiting = choices.overdue.filter(about);
  return waiting.length > 0 && html`<span class="unconfirmed">Waiting: ${choices.describe(waiting)}</span>`;
}
