// Recent arrivals: a friend's list, the user's own stays, and the choice to show them to friends.
import { useEffect, useState } from "preact/hooks";
import { APIError, messageOf } from "./api.js";
import { config } from "./config.js";
import { useRequest } from "./controls.js";
import { startOf, timeText } from "./days.js";
import { html } from "./html.js";
import { staysOf } from "./stays.js";
import "./arrivals.css";

/** @import { Place } from "../../sdk/js/kith.js" */
/** @import { Arrival, Stay } from "./stays.js" */
/** @import { FieldEvent, Live } from "./types.js" */

const firstRows = 4;
const moreRows = 20;
const maxPages = 20;
/** No message announces that a friend has withdrawn events, so an open list is read this often. */
const refreshMs = 60_000;

/** @param {Live} live */
const isOnline = (live) => Boolean(config.arrivals) && live.link.state === "open" && !live.me.guest;

/**
 * Keeps a user's events current, newest first.
 * @param {Live} live @param {string} user
 * @param {(events: Arrival[]) => boolean} enough whether no further page is needed
 * @param {unknown[]} inputs the events are read again when one changes
 */
function useArrivals(live, user, enough, inputs) {
  const [state, setState] = useState({ events: /** @type {Arrival[] | null} */ (null), error: "" });
  const online = isOnline(live);
  useEffect(() => {
    if (!online) return;
    let reads = 0;
    const read = async () => {
      const own = ++reads;
      try {
        const events = await readPages(live, user, enough);
        if (own === reads) setState({ events, error: "" });
      } catch (error) {
        const unfriended = error instanceof APIError && error.status === 404; // the card is about to disappear
        if (own === reads) setState({ events: null, error: unfriended ? "" : messageOf(error) });
      }
    };
    read();
    const off = live.on("place", (/** @type {{user: string}} */ frame) => frame.user === user && read());
    const timer = setInterval(() => document.hidden || read(), refreshMs);
    return () => {
      reads++;
      off();
      clearInterval(timer);
    };
  }, [online, user, ...inputs]);
  return state;
}

/** @param {Live} live @param {string} user @param {(events: Arrival[]) => boolean} enough */
async function readPages(live, user, enough) {
  /** @type {Arrival[]} */
  const events = [];
  for (let [pages, cursor] = [0, ""]; pages < maxPages; pages++) {
    const { arrivals, next } = await (await live.call("GET", `me/arrivals?${new URLSearchParams({ user, cursor })}`)).json();
    events.push(...arrivals);
    if (!next || enough(events)) break;
    cursor = next;
  }
  return events;
}

/** The list on a friend's card. @param {{live: Live, user: string}} props */
export function FriendArrivals({ live, user }) {
  const [rows, setRows] = useState(firstRows);
  const position = live.locate(user);
  const shown = [position?.precision, position?.state === "offline"]; // either changes when the friend restricts the share
  const { events, error } = useArrivals(live, user, (some) => some.length > rows, [rows, ...shown]);
  if (!events && !error) return null;
  /** The button may disappear, so the focus moves to the list. @param {{currentTarget: HTMLElement}} event */
  const showMore = ({ currentTarget }) => {
    currentTarget.parentElement?.querySelector("ol")?.focus({ preventScroll: true });
    setRows(rows + moreRows);
  };
  return html`<div class="arrivals" role="group" aria-label=${`Recent arrivals of ${live.nameOf(user)}`}>
    <p class="sub" aria-hidden="true">Recent arrivals</p>
    ${error && html`<p class="wrong" role="alert">${error}</p>`}
    ${events?.length === 0 && html`<p>None to show.</p>`}
    ${events && events.length > 0 && html`<ol class="times" tabindex="-1">${events.slice(0, rows).map(({ place, event, ts }) => html`<li key=${`${ts} ${event} ${place.id}`}>
      <span>${event === "left" ? "Left" : "Arrived at"} <b><bdi>${place.name}</bdi></b></span> <time datetime=${new Date(ts).toISOString()}>${timeText(ts, live.now())}</time></li>`)}</ol>`}
    ${events && events.length > rows && html`<button class="plain" onClick=${showMore}>Show earlier<span class="hidden"> arrivals</span></button>`}
  </div>`;
}

/** @param {Stay} stay @param {number} day a time of the day that is shown */
function periodText({ from, to, ongoing }, day) {
  if (from === undefined) return `left ${timeText(Number(to), day)}`;
  if (to === undefined) return `${ongoing ? "since" : "arrived"} ${timeText(from, day)}`;
  return `${timeText(from, day)} to ${timeText(to, day)}`;
}

/** The user's stays of one day. @param {{live: Live, day: string, places: Place[] | null}} props */
export function Stays({ live, day, places }) {
  const [from, to] = [startOf(day), startOf(day, 1)];
  // A stay of this day may have begun at any earlier time, so all pages are read.
  const { events, error } = useArrivals(live, live.me.user, () => false, []);
  if (error) return html`<p class="wrong" role="alert">Your stays could not be loaded. ${error}</p>`;
  const stays = staysOf(events ?? [], places ?? [], from, to);
  return stays.length > 0 && html`<ol class="times" id="stays" aria-label="Your stays">${stays.map((stay) => html`<li key=${`${stay.from ?? stay.to} ${stay.place}`}>
    <b><bdi>${stay.name}</bdi></b> <span class="period">${periodText(stay, from)}</span></li>`)}</ol>`;
}

/** The connections whose user is known to have answered. @type {WeakSet<Live>} */
const answered = new WeakSet();

/** @param {Live} live @param {boolean} wanted whether the setting is needed now */
function useSetting(live, wanted) {
  const [on, setOn] = useState(/** @type {boolean | undefined} */ (undefined));
  const { busy, error, run } = useRequest();
  const read = async () => {
    const me = await (await live.call("GET", "me")).json();
    if (me.arrivals_chosen) answered.add(live);
    setOn(me.share_arrivals);
  };
  const online = wanted && isOnline(live);
  useEffect(() => void (online && run(read)), [online]);
  /** @param {boolean} share @param {() => void} [onSaved] */
  const choose = (share, onSaved) => busy || run(async () => {
    await live.call("PUT", "me", { body: { share_arrivals: share } });
    answered.add(live);
    setOn(share);
    onSaved?.();
  });
  return { on, busy, error, choose };
}

function keptText() {
  const hours = Math.ceil(config.arrivals / 3600);
  return hours >= 48 ? `${Math.ceil(hours / 24)} days` : hours === 1 ? "an hour" : `${hours} hours`;
}

const explanation = () => `Friends who see your exact location can look up when you reached and left your places, for up to ${keptText()}. They see nothing from before you turn this on.`;

/** Asks until the user has answered, in any browser. @param {{live: Live}} props */
export function ArrivalsPrompt({ live }) {
  const { on, busy, error, choose } = useSetting(live, !answered.has(live) && Boolean(live.mine.friends?.size));
  if (on === undefined || (answered.has(live) && !error)) return null;
  /** The card disappears, so the focus moves to the list. @param {boolean} share */
  const answer = (share) => choose(share, () => {
    document.getElementById("tab-panel")?.focus({ preventScroll: true });
    live.emit("say", `Friends ${share ? "can" : "cannot"} see your recent arrivals. You can change this under Me.`);
  });
  return html`<div class="card stack" id="arrivals-prompt">
    <p><b>May friends see your recent arrivals?</b></p>
    <p class="sub">${explanation()}</p>
    ${error && html`<p class="wrong" role="alert">${error}</p>`}
    <div class="buttons"><button class="primary" aria-busy=${busy} onClick=${() => answer(true)}>Show my arrivals</button>
      <button class="plain" onClick=${() => answer(false)}>Keep them private</button></div></div>`;
}

/** The switch shows only what the server has confirmed. @param {{live: Live}} props */
export function ArrivalsSwitch({ live }) {
  const { on, busy, error, choose } = useSetting(live, true);
  if (!config.arrivals) return null;
  /** @param {FieldEvent} event */
  const toggle = ({ currentTarget }) => {
    currentTarget.checked = Boolean(on);
    choose(!on);
  };
  return html`<label class="switch arrivals-switch"><span class="who"><span class="name">Show my recent arrivals</span><span class="sub">${explanation()}</span></span>
      <input type="checkbox" role="switch" id="share-arrivals" aria-busy=${busy} disabled=${on === undefined} checked=${Boolean(on)} onChange=${toggle} /><span class="track" aria-hidden="true"></span></label>
    ${error && html`<p class="hint wrong" role="alert">${error}</p>`}`;
}
