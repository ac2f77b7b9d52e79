// Lets a room's owner postpone its end.
import { useState } from "preact/hooks";
import { useRequest } from "./controls.js";
import { timeText } from "./days.js";
import { html } from "./html.js";

/** @import { FieldEvent, Live } from "./types.js" */

export const hourMs = 3_600_000;
/** A minute below the server's limit, because its clock is only estimated here. */
const longestMs = 720 * hourMs - 60_000;
/** @type {[number, string][]} */
export const lifetimes = [[hourMs, "1 hour"], [8 * hourMs, "8 hours"], [24 * hourMs, "24 hours"], [168 * hourMs, "7 days"], [longestMs, "30 days"]];

/** @param {{live: Live, room: import("../../sdk/js/kith.js").Room}} props */
export function Extend({ live, room }) {
  const [by, setBy] = useState(hourMs);
  const { run, busy, error } = useRequest();
  const extend = async () => {
    const until = Math.round(Math.min(room.until + by, live.now() + longestMs));
    if (until <= room.until) throw new Error("A room cannot end more than 30 days from now.");
    const path = `rooms/${encodeURIComponent(room.room)}`;
    // If the room has ended meanwhile, this call creates an open one with its ID.
    if ((await live.call("PUT", path, { body: { until } })).status === 201) {
      await live.call("DELETE", path);
      throw new Error("The room has already ended.");
    }
    live.emit("say", `The room now ends ${timeText(until - live.clockAhead, Date.now())}.`);
  };
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    if (!busy) run(extend);
  };
  return html`<form class="field" onSubmit=${submit}>
    <div class="inline"><select id="room-extend-by" aria-label="Extend the room by" value=${by} onChange=${(/** @type {FieldEvent} */ e) => setBy(Number(e.currentTarget.value))}>
      ${lifetimes.slice(0, -1).map(([ms, label]) => html`<option key=${ms} value=${ms}>${label} longer</option>`)}</select>
      <button class="plain" id="room-extend">Extend room</button></div>
    <p class="wrong" role="alert">${error}</p></form>`;
}
