// What a friendship that follows a greeting shares, and for how long.
import { useEffect, useState } from "preact/hooks";
import { html } from "./html.js";
import { endsAtStop, inEffect, optInEnd, sharedMatches } from "./matchshare.js";
import { ending } from "./sharing.js";
import { Unconfirmed } from "./unconfirmed.js";

/** @import { Live } from "./types.js" */

/** The end of the opt-in can arrive before the ends of its shares. They get this long to follow, in ms. */
const settleMs = 1500;
/** More matches than this are counted rather than named. */
const mostNamed = 3;

/** @param {Live} live @param {string[]} users */
export const namesOf = (live, users) => (users.length > mostNamed ? `${users.length} people` : users.map((user) => live.nameOf(user)).join(", "));

/** What the user does to end the opt-in, after "you". @param {Live} live */
const stopText = ({ client: { strangers } }) => (strangers.pool ? `leave ${strangers.pool}` : "stop Discover");

/** Completes "If you accept, ". @param {Live} live @param {import("./greetings.js").Shown} [greeting] absent for a new one */
export function matchTerms(live, greeting) {
  const friends = "you become friends, and they see your name";
  if (live.greetings.rules?.match_share !== "opt_in") return `${friends} and your area, also after Discover ends.`;
  const { on, until = 0 } = live.client.strangers;
  if (!on) return `${friends}, but not your area while Discover is off.`;
  const fromEarlierOptIn = greeting && !greeting.requestOnly && !greeting.opt_in_until;
  if (fromEarlierOptIn) return `${friends}, but not your area: this greeting is from an earlier use of Discover.`;
  return `${friends}, and your area until ${live.discovery.clock(until)} or until you ${stopText(live)}.`;
}

/**
 * Says when the share with a match ends, and offers one without an end.
 * @param {{live: Live, user: string, onLocate?: () => void}} props onLocate is given in a conversation, which lacks the controls of People
 */
export function MatchShare({ live, user, onLocate }) {
  const stored = live.shareWith(user);
  if (!stored) return null;
  const share = inEffect(live, stored);
  const { mode, until = 0, then = "none" } = share;
  const endsInHide = until > 0 && then === "none";
  const ends = mode !== "none" && endsInHide;
  const ended = mode === "none" && (!until || endsInHide);
  const allowed = live.client.allowedFor(user)?.mode ?? mode;
  const seen = allowed === "none" ? "You are hidden from everyone. Otherwise they can see you" : `They see your ${allowed === "exact" ? "exact location" : "area"}`;
  const afterStop = optInEnd(live, user) ? `, even if you ${stopText(live)}` : "";
  let state = `${seen} until you change that${afterStop}.`;
  if (ends) state = `${seen} until ${live.discovery.clock(until)}${endsAtStop(live, user, share) ? ` or until you ${stopText(live)}` : afterStop}.`;
  else if (ended) state = "You share no location with them, and cannot see theirs.";
  else if (until && afterStop) state = `What you share with them stays as it is if you ${stopText(live)}.`;
  else if (until) state = ending(live, { mode, until, then });
  const offersEndlessArea = ended && !optInEnd(live, user);
  const endless = ends ? "“Keep sharing” has no end time." : offersEndlessArea && "“Share my area” has no end time.";
  /** The pressed button disappears. @param {() => Promise<void>} share */
  const press = (share) => (/** @type {{currentTarget: HTMLElement}} */ e) => {
    e.currentTarget.closest("li, section")?.querySelector("button")?.focus({ preventScroll: true });
    void share();
  };
  return html`<div class="match"><p class="sub" role="status">${state} ${endless} ${onLocate && mode === "area" && "Exact sharing is under People."}</p>
    ${onLocate && html`<${Unconfirmed} live=${live} about=${(/** @type {{user?: string}} */ message) => message.user === user} />`}
    <div class="buttons">${onLocate && html`<button id="locate" onClick=${onLocate}>Map</button>`}
      ${ends && html`<button onClick=${press(() => live.share(user, mode))}>Keep sharing</button>`}
      ${ended && html`<button onClick=${press(() => live.share(user, "area", optInEnd(live, user), "none"))}>Share my area</button>`}
      ${onLocate && !ended && html`<button id="match-stop" onClick=${press(() => live.share(user, "none"))}>Stop sharing</button>`}</div></div>`;
}

/** After Discover has ended, names the matches with whom the user still shares. @param {{live: Live}} props */
export function LastingMatchesBar({ live }) {
  const { on } = live.client.strangers;
  const [phase, setPhase] = useState(/** @type {"quiet" | "on" | "stopped"} */ ("quiet"));
  useEffect(() => {
    const { discovery } = live;
    const answered = discovery.keepsShares; // in the dialog of LeaveButton
    discovery.keepsShares = false;
    if (on) return setPhase("on");
    if (answered) return setPhase("quiet");
    const timer = setTimeout(() => setPhase((was) => (was === "on" ? "stopped" : was)), settleMs);
    return () => clearTimeout(timer);
  }, [on]);
  const users = phase === "stopped" && !on ? sharedMatches(live) : [];
  // A share that the user sets later is no leftover.
  useEffect(() => void (phase === "stopped" && live.greetings.rules && users.length === 0 && setPhase("quiet")));
  if (users.length === 0) return null;
  const names = namesOf(live, users);
  const focusPanel = () => document.getElementById("panel")?.focus(); // the pressed button disappears
  const end = () => {
    focusPanel();
    for (const user of users) void live.share(user, "none");
    // Each hide has named its own person.
    if (users.length > 1) live.set({ parting: { name: names, hidesInRooms: true } });
  };
  const keep = () => {
    focusPanel();
    setPhase("quiet");
  };
  return html`<div class="bar warning" id="matches-on"><span class="who">
      <span role="alert">Discover is off, but you still share your location with <bdi>${names}</bdi>. A share without a time limit lasts until you stop it.</span>
      <${Unconfirmed} live=${live} about=${(/** @type {{user?: string}} */ { user = "" }) => users.includes(user)} /></span>
    <button class="plain" id="matches-end" onClick=${end}>Stop sharing</button>
    <button class="plain" id="matches-keep" onClick=${keep}>Keep sharing</button></div>`;
}
