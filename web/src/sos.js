// SOS: the button, the sender's banner, and the banners and markers of friends who need help.
import L from "leaflet";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { Dialog, useRequest } from "./controls.js";
import { timeText } from "./days.js";
import { metres, nearestCopy } from "./geo.js";
import { html } from "./html.js";
import { useOverlay } from "./overlay.js";
import { cellOf, coordinatesOf, directionsLink, isArea } from "./precision.js";
import { retentionText } from "./retention.js";
import { Unhide, hidesOf } from "./unhide.js";

/** @import { SOS } from "../../sdk/js/kith.js" */
/** @import { KithMap } from "./map.js" */
/** @import { Position } from "./precision.js" */
/** @import { Live } from "./types.js" */
/** @typedef {ReturnType<typeof useSOS>} Sender */

const disclaimer = "SOS does not call emergency services.";

/** Whether the user hides from each friend singly, so that an SOS reaches none. @param {Live} live */
function isAlone({ client: { me } }) {
  return me.friends !== undefined && [...me.friends.values()].every(({ share }) => share?.mode === "none");
}

/** The tab's title, which shows an SOS while the tab is in the background. @param {Live} [live] */
export function titleOf(live) {
  const senders = [...(live?.client.sosCalls.keys() ?? [])].map((user) => live?.nameOf(user));
  return [senders.length > 0 && `SOS: ${senders.join(", ")}`, live?.me.name, "Kith"].filter(Boolean).join(" · ");
}

/** Starts the user's own SOS. @param {Live} live @param {import("./pin.js").Pin} pin */
export function useSOS(live, pin) {
  const [told, setTold] = useState(/** @type {{friends: number, reachable?: number} | null} */ (null));
  const unhide = useMemo(() => new Unhide(live, pin), []);
  const on = live.client.sosCalls.has(live.me.user);
  useEffect(() => () => (unhide.cancel(), unhide.shut()), []);
  useEffect(() => live.on("choice", (/** @type {{message: {type: string}, answer?: typeof told}} */ { message, answer }) => message.type === "sos" && setTold(answer ?? null)), []);
  useEffect(() => void (on || setTold(null)), [on]);
  useEffect(() => setTold(null), [isAlone(live)]); // the server also tells friends with whom the user shares later
  return { on, told, unhide, hiddenSince: useHiddenSince(live, on) };
}

/** When this page first saw each hide from a friend; Infinity if that was during an SOS. @param {Live} live @param {boolean} on */
function useHiddenSince(live, on) {
  const since = useRef(/** @type {Map<string, number>} */ (new Map()));
  const { friends } = live.client.me;
  return useMemo(() => {
    const hidden = [...(friends ?? [])].filter(([, { share }]) => share?.mode === "none");
    since.current = new Map(hidden.map(([user]) => [user, since.current.get(user) ?? (on ? Infinity : live.now())]));
    return since.current;
  }, [friends]);
}

/** What is left to friends who may have got the SOS before a hide, or "". @param {Live} live @param {Map<string, number>} hiddenSince */
function keptText(live, hiddenSince) {
  const began = live.client.sosCalls.get(live.me.user)?.since ?? 0;
  const names = [...hiddenSince].filter(([, since]) => since > began).map(([user]) => live.nameOf(user));
  if (names.length === 0) return "";
  const who = names.length > 3 ? "a friend" : names.join(" or ");
  return `If ${who} got your SOS before you hid from them, they may still see that you need help, but lose your location shortly after.`;
}

/** What "Show my location" does. @param {Live} live @param {import("./unhide.js").Hide[]} hides */
function unhideText(live, hides) {
  const names = hides.filter(({ user }) => user).map(({ user }) => live.nameOf(user));
  if (names.length === 0) return "If you show your location, the friends you shared with before will see where you are until you hide again.";
  const who = names.length > 5 ? `all ${names.length} friends` : names.join(", ");
  return `If you show your location, ${who} will get your SOS, and see where you are until you hide again.`;
}

/** @param {{live: Live, located: boolean, sos: Sender}} props */
export function SOSButton({ live, located, sos: { unhide } }) {
  // Fixed while the dialog is open, so that no button changes under the user's finger.
  const [hides, setHides] = useState(/** @type {import("./unhide.js").Hide[] | null} */ (null));
  const position = located ? "" : `This browser will try to find your location. ${retentionText(live)}`;
  const content = hides?.length ? html`<p><b>${hiddenText(live, hides)}</b> ${unhideText(live, hides)}</p><p class="sub">${position} ${disclaimer}</p>
      <div class="buttons options"><button class="danger" onClick=${() => unhide.send(hides)}>Show my location and send</button>
        <button onClick=${() => unhide.send([])}>${stayHiddenText(hides)}</button><button class="plain">Cancel</button></div>`
    : html`<p>${effectText(live)}</p><p class="sub">${position} ${disclaimer}</p>
      <div class="buttons options"><button class="danger" onClick=${() => unhide.send([])}>Send SOS</button><button class="plain">Cancel</button></div>`;
  return html`<div id="sos"><button class="plain" onClick=${() => setHides(hidesOf(live))}>SOS</button>
    ${hides && html`<${Dialog} label="Send an SOS?" onClose=${() => setHides(null)}>${content}<//>`}</div>`;
}

/** What the hides keep from friends. @param {Live} live @param {import("./unhide.js").Hide[]} hides */
function hiddenText(live, hides) {
  if (!hides[0].mode) return "Kith cannot check right now whether you are hidden.";
  const friends = hides.filter(({ user }) => user);
  if (friends.length === 0) return "You are hidden, so your friends would get your SOS without your location.";
  return `You do not share your location with ${friends.length > 1 ? "your friends" : live.nameOf(friends[0].user)}, so no friend would get your SOS.`;
}

/** The button that sends an SOS and ends no hide. @param {import("./unhide.js").Hide[]} hides */
function stayHiddenText(hides) {
  if (!hides[0].mode) return "Send, without my location if I am hidden";
  return hides.some(({ user }) => user) ? "Send, but tell no friend" : "Send without my location";
}

/** What an SOS does that ends no hide. @param {Live} live */
function effectText(live) {
  const others = live.client.strangers.on ? " Other people in Discover are not alerted." : "";
  if (live.mine.friends?.size === 0) return html`<b>No friend will be told,</b> because you have none here yet.`;
  if (isAlone(live)) return html`<b>No friend will be told,</b> because you share your location with none. To reach one, share with them under People.`;
  return "The friends you share with are alerted at any distance, and see your location as precisely as you share it, until you end the SOS." + others;
}

/** @param {{live: Live, map: KithMap, sos: Sender, onShow: (at: Position) => void}} props */
export function SOSBanners({ live, map, sos, onShow }) {
  const calls = [...live.client.sosCalls.values()].filter(({ user }) => user !== live.me.user);
  useOverlay(map, (middle) => calls.flatMap((call) => marker(call, live.nameOf(call.user), middle)), [live.client.sosCalls, live.mine.cards]);
  return html`<div class="sos-list"><${sos.on ? Own : Waiting} live=${live} sos=${sos} />
    ${calls.map((call) => html`<${Call} key=${call.user} live=${live} call=${call} onShow=${onShow} />`)}</div>`;
}

/** How much of the top of the map the banners cover, in pixels. */
export const coveredBySOS = () => document.querySelector(".sos-list:not(:empty)")?.getBoundingClientRect().bottom ?? 0;

/** The pressed button disappears, so the focus moves to the SOS button. @param {() => void} action */
const leaving = (action) => () => {
  /** @type {HTMLElement | null} */ (document.querySelector("#sos button"))?.focus();
  action();
};

/** @param {{type: string}} message */
const isSOS = ({ type }) => type === "sos";

/** An SOS that the server has not confirmed. @param {{live: Live}} props */
function Waiting({ live }) {
  if (!live.choices.waiting.some(({ message }) => isSOS(message))) return null;
  const cancel = () => {
    // If the SOS did arrive and this request fails, the banner shows it again after reconnecting.
    live.awake().sos(false).catch(() => {});
    live.emit("say", "Your SOS is no longer waiting to be sent.", { about: `sos ${live.me.user}` });
  };
  const overdue = live.choices.overdue.some(isSOS);
  return html`<div class="banner sos unsent" id="my-sos">
    <p role="alert">${overdue ? html`<b>Your SOS has not been delivered.</b> Call for help in another way.` : html`<b>Sending your SOS…</b> ${disclaimer}`}</p>
    ${overdue && html`<p>Your friends may not know yet. Kith keeps trying while this page is open.</p>`}
    <div class="buttons"><button onClick=${leaving(cancel)}>Cancel SOS</button></div></div>`;
}

/** @param {{live: Live, sos: Sender}} props */
function Own({ live, sos: { told, unhide, hiddenSince } }) {
  const { busy, error, run } = useRequest();
  const seen = live.client.sosCalls.get(live.me.user)?.seen?.map((user) => live.nameOf(user));
  const alone = told ? told.friends === 0 : isAlone(live);
  const sending = alone && (unhide.pending || live.choices.waiting.some(({ message }) => isSOS(message)));
  const unlocated = live.ghost && !alone;
  const hides = (alone || unlocated) && !sending && !unhide.pending ? hidesOf(live) : [];
  const end = () => {
    unhide.cancel();
    run(() => live.awake().sos(false));
  };
  const kept = keptText(live, hiddenSince);
  const audience = sending ? "Your friends may not know yet. Keep this page open."
    : alone && kept ? "It reaches no friend now, because you do not share your location with any."
    : alone ? "Nobody can see it, because you do not share your location with any friend."
    : seen ? `Seen by ${seen.join(", ")}.` : `${told ? reachText(told) : "Friends you share with can see it."} Nobody has seen it yet.`;
  return html`<div class="banner sos" id="my-sos">
    <p role="alert"><b>Your SOS is on.</b> ${audience} ${disclaimer}</p>
    ${kept && html`<p>${kept}</p>`}
    ${unlocated && html`<p role="alert"><b>${unhide.pending ? "Your location is not sent yet. Keep this page open." : "Your friends do not get your location, because you are hidden."}</b></p>`}
    ${live.choices.overdue.some(isSOS) && html`<p role="alert"><b>Your repeated SOS has not been delivered.</b> Call for help in another way.</p>`}
    ${error && html`<p role="alert"><b>It could not be ended.</b> ${error}</p>`}
    ${hides.length > 0 && html`<p>${unhideText(live, hides)}</p>`}
    <div class="buttons"><button disabled=${busy} onClick=${leaving(end)}>End SOS</button>
      <button disabled=${busy} onClick=${() => unhide.pending || unhide.send(hides)}>${hides.length > 0 ? "Show my location" : "Send again"}</button></div></div>`;
}

/** @param {{friends: number, reachable?: number}} told */
function reachText({ friends, reachable = friends }) {
  if (reachable === 0) return "Kith cannot confirm that it reaches anyone. Call for help in another way."; // the count omits an app's own notifications
  if (reachable === friends) return `It was sent to ${friends === 1 ? "1 friend" : `${friends} friends`}.`;
  return `At least ${reachable} of ${friends} friends can be reached now.`;
}

/** Tells the sender once the banner is on screen. Who hides from the sender tells only by a tap. @param {Live} live @param {SOS} call */
function useSeen(live, { user, since, pressed }) {
  const tell = () => live.client.markSOSSeen(user).catch(() => {});
  const looks = !document.hidden && live.link.state === "open" && live.choices.waiting.length === 0 && !live.ghost && (live.shareWith(user)?.mode ?? "none") !== "none";
  useEffect(() => void (looks && tell()), [looks, since, pressed]);
  return tell;
}

/** @param {SOS} call @returns {Position | null} */
const positionOf = ({ lat, lng, acc, precision }) => (lat === undefined || lng === undefined ? null : { lat, lng, acc, precision });

/** @param {{live: Live, call: SOS, onShow: (at: Position) => void}} props */
function Call({ live, call, onShow }) {
  const [name, at, now] = [live.nameOf(call.user), positionOf(call), live.now()];
  const coordinates = at && coordinatesOf(at);
  const tell = useSeen(live, call);
  const where = at ? `${isArea(at) ? "Approximate area" : "Location"} as of ${timeText(call.ts, now)}${at.acc && !isArea(at) ? `, ± ${metres(at.acc)}` : ""}.` : "No location is known.";
  // The details are outside the alert, or screen readers would repeat it with every move.
  return html`<div class="banner sos" data-sos=${call.user}>
    <p role="alert"><b>SOS: ${name} needs help.</b></p>
    <p>Sent at ${timeText(call.pressed ?? call.since ?? call.ts, now)}. ${where} ${disclaimer}</p>
    ${at && html`<div class="buttons"><button onClick=${() => (tell(), onShow(at))}>Show<span class="hidden"> ${name}</span> on map</button>
      ${coordinates && html`<a class="button" href=${directionsLink(coordinates, navigator.userAgent)} target="_blank" rel="noreferrer">Directions</a>`}</div>`}
  </div>`;
}

/** A ring wide enough for the friend's pin, or the cell of an area. @param {SOS} call @param {string} name @param {number} middle */
function marker(call, name, middle) {
  const at = positionOf(call);
  if (!at) return [];
  const centre = { lat: at.lat, lng: nearestCopy(at.lng, middle) };
  const style = { interactive: false, className: "sos-marker" };
  const label = Object.assign(document.createElement("span"), { textContent: `SOS: ${name}` }); // Leaflet takes a string as HTML
  const shape = isArea(at) ? L.rectangle(L.latLngBounds(cellOf(centre)), style) : L.circleMarker(centre, { ...style, radius: 30 });
  return [shape.bindTooltip(label, { permanent: true, direction: "top", offset: [0, isArea(at) ? 0 : -26], opacity: 1, className: "sos-label" })];
}
