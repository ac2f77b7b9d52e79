// What a friendship that follows a greeting shares, and for how long.
import { useEffect, useState } from "preact/hooks";
import { config } from "./config.js";
import { html } from "./html.js";
import { endsAtStop, inEffect, optInEnd, sharedMatches } from "./matchshare.js";
import { Unconfirmed } from "./unconfirmed.js";

/** @import { Live } from "./types.js" */

/** The end of the opt-in can arrive before the ends of its shares. They get this long to follow, in ms. */
const settleMs = 1500;
/** More matches than this are counted rather than named. */
const mostNamed = 3;

/** Completes "If you accept, ". @param {Live} live @param {import("./greetings.js").Shown} [greeting] absent for a new one */
export function matchTerms(live, greeting) {
  const friends = "you become friends and see each other’s name.";
  if (live.greetings.rules?.match_share !== "opt_in") return `${friends} They see your area until you change that, also after Discover ends.`;
  const { on, until = 0 } = live.client.strangers;
  if (!on) return `${friends} They do not see your area while Discover is off, unless you choose to share it.`;
  const fromEarlierOptIn = greeting && !greeting.requestOnly && !greeting.opt_in_until;
  if (fromEarlierOptIn) return `${friends} This greeting is from an earlier use of Discover, so they do not see your area unless you choose to share it.`;
  return `${friends} They see your area until ${live.discovery.clock(until)} or until you stop Discover, unless you choose to keep sharing.`;
}

/** Says when the share with a match ends, and offers one without an end. @param {{live: Live, user: string}} props */
export function MatchShare({ live, user }) {
  const stored = live.shareWith(user);
  if (!stored) return null;
  const share = inEffect(live, stored);
  const { mode, until = 0, then = "none" } = share;
  const endsInHide = until > 0 && then === "none";
  const ends = mode !== "none" && endsInHide;
  const ended = mode === "none" && (!until || endsInHide);
  const seen = `They see your ${mode === "exact" ? "exact location" : "area"}`;
  const afterStop = optInEnd(live, user) ? ", even if you stop Discover" : "";
  let state = `${seen} until you change that under People${afterStop}.`;
  if (ends) state = `${seen} until ${live.discovery.clock(until)}${endsAtStop(live, user, share) ? " or until you stop Discover" : afterStop}.`;
  else if (ended) state = "You share no location with them, and cannot see theirs.";
  else if (until && afterStop) state = "Stopping Discover does not change what you share with them.";
  else if (until) return null; // the user's own timed choice, which the sharing controls describe
  /** @param {Event & {currentTarget: HTMLElement}} e */
  const press = (e) => {
    e.currentTarget.closest("li")?.querySelector("button")?.focus({ preventScroll: true }); // the button disappears
    void (ends ? live.share(user, mode) : live.share(user, "area", optInEnd(live, user), "none"));
  };
  return html`<div class="match"><p class="sub" role="status">${state}</p>
    ${(ends || ended) && html`<button class="plain" onClick=${press}>${ends ? "Keep sharing" : "Share my area"}</button>`}</div>`;
}

/** After Discover has ended, names the matches with whom the user still shares. @param {{live: Live}} props */
export function LastingMatchesBar({ live }) {
  const { on } = live.client.strangers;
  const [phase, setPhase] = useState(/** @type {"quiet" | "on" | "stopped"} */ ("quiet"));
  useEffect(() => {
    if (on) return setPhase("on");
    const timer = setTimeout(() => setPhase((was) => (was === "on" ? "stopped" : was)), settleMs);
    return () => clearTimeout(timer);
  }, [on]);
  const users = phase === "stopped" && !on ? sharedMatches(live) : [];
  // A share that the user sets later is no leftover.
  useEffect(() => void (phase === "stopped" && live.greetings.rules && users.length === 0 && setPhase("quiet")));
  if (users.length === 0) return null;
  const names = users.length > mostNamed ? `${users.length} people` : users.map((user) => live.nameOf(user)).join(", ");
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
  return html`<div class="bar" id="matches-on"><span class="who">
      <span role="alert">Discover is off, but you still share your location with <bdi>${names}</bdi>.</span>
      ${config.lastKnown > 0 && html`<span>If you stop, they keep your last location for a time, unless you remove them as a friend.</span>`}
      <${Unconfirmed} live=${live} about=${(/** @type {{user?: string}} */ { user = "" }) => users.includes(user)} /></span>
    <button class="plain" id="matches-end" onClick=${end}>Stop sharing</button>
    <button class="plain" id="matches-keep" onClick=${keep}>Keep sharing</button></div>`;
}
