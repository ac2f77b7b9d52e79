// What one friend, or everyone, may see of me, until when, and what then; and the end of
// a friendship.
import { isShare } from "./choices.js";
import { Confirm } from "./confirm.js";
import { destructive } from "./destructive.js";
import { html } from "./html.js";
import { optInEnd } from "./matchshare.js";
import { ReportButton } from "./report.js";

const modes = [
  ["exact", "Exact", "Your exact location"],
  ["area", "Area", "Only the area that you are in"],
  ["none", "Hidden", "No location. You cannot see theirs either."],
];

const ends = [
  [0, "Until I change it"],
  [15 * 60_000, "For 15 minutes"],
  [60 * 60_000, "For 1 hour"],
  [8 * 60 * 60_000, "For 8 hours"],
];

const label = (mode) => modes.find(([m]) => m === mode)[1].toLowerCase();

/** An SOS can leave an exact share whose end changes nothing; see unhide.js. */
const hasEnd = ({ mode, until, then }) => until > 0 && !(mode === "exact" && then === "exact");

/** When a share ends and what comes then, or "". */
export const ending = (live, { mode, until, then = "none" }) => (hasEnd({ mode, until, then }) ? `Until ${live.discovery.clock(until)}, then ${label(then)}.` : "");

/** The choice for one friend, or with user "" for everyone. */
export function Sharing({ live, user }) {
  const share = live.shareWith(user);
  if (!share) return html`<p class="hint">Loading sharing settings…</p>`;
  const wanted = live.wanted(user);
  const { mode, then = "none" } = wanted;
  // An end that the server gave is by its clock. While offline, it can pass without a message.
  const end = wanted.until === share.until ? share.until - live.clockAhead : wanted.until;
  const until = hasEnd(wanted) && end > Date.now() ? wanted.until : 0;
  const waits = live.choices.overdue.some((message) => isShare(message, user));
  const allowed = user && live.client.allowedFor(user)?.mode;
  const less = modes.findIndex(([m]) => m === allowed) > modes.findIndex(([m]) => m === share.mode);
  const offered = modes.filter(([m]) => user || m !== "none"); // a switch hides from everyone
  const hiding = !user && mode === "none";
  const choose = (m) => {
    // A share with a match that begins during Discover ends with it, until the user chooses another duration.
    const expired = hasEnd(wanted) && !until;
    const begins = m !== "none" && (expired ? then : mode) === "none";
    const optIn = begins ? optInEnd(live, user) : 0;
    if (optIn) return live.share(user, m, optIn, "none");
    const latest = live.wanted(user); // the page may not have been redrawn since the last tap
    const afterwards = hasEnd(latest) && !expired ? live.shareTaps.afterMode(user, latest) : m;
    return afterwards === m ? live.share(user, m) : live.share(user, m, latest.until, afterwards);
  };
  // For a while is a change from how it was, and it will be so again.
  const last = (ms) => {
    const { mode: latest, then: follows } = live.wanted(user); // the page may not have been redrawn since the user chose it
    if (!ms) return live.share(user, latest);
    const afterwards = live.shareTaps.afterDuration(user, { mode: latest, until, then: follows });
    // A share with a match that would barely outlast Discover is meant for the event, so Stop must end it.
    const optIn = optInEnd(live, user);
    const overshoot = live.now() + ms - optIn;
    const forTheEvent = latest !== "none" && afterwards === "none" && overshoot > 0 && overshoot <= ms / 2;
    return live.share(user, latest, forTheEvent ? optIn : Date.now() + ms, afterwards);
  };
  return html`
    <fieldset class="sharing ${waits ? "waits" : ""}">
      <legend>${user ? `Sharing with ${live.nameOf(user)}` : hiding ? "Stop hiding and share your location" : "What others can see"}</legend>
      <div class="segments">
        ${offered.map(([m, label, what]) => html`<label key=${m} class="segment" title=${what}>
          <input type="radio" name=${`share-${user}`} value=${m} checked=${mode === m} onChange=${() => choose(m)} /><span>${label}</span></label>`)}
      </div>
      ${hiding && html`<div class="sub stay-hidden">Or stay hidden</div>`}
      <div class="until">
        <select class="how-long" aria-label="Duration" value=${until ? "" : 0} onChange=${(e) => last(Number(e.currentTarget.value))}>${until > 0 && html`<option value="">Until ${live.discovery.clock(end + live.clockAhead)}</option>`}
          ${ends.map(([ms, label]) => html`<option key=${ms} value=${ms}>${label}</option>`)}</select>
        ${until > 0 && html`<select class="and-then" aria-label="Setting afterwards" value=${then} onChange=${(e) => live.share(user, live.wanted(user).mode, until, e.currentTarget.value)}>
          ${modes.map(([m, label]) => html`<option key=${m} value=${m}>Then ${label.toLowerCase()}</option>`)}</select>`}
      </div>
      <p class="sub">${waits && html`<span class="unconfirmed">Waiting. Last confirmed: ${label(share.mode)}.</span> `}${ending(live, share)} ${less && (allowed === "none" ? "You are currently hidden from everyone." : `Currently limited to ${label(allowed)} by your setting for everyone.`)}</p>
    </fieldset>`;
}

export function EndFriendship({ live, user }) {
  const name = live.nameOf(user);
  const end = (op) => {
    // In rooms, the share with a former friend still applies.
    const { mode, until, then = "none" } = live.wanted(user) ?? {};
    const staysHidden = mode === "none" && (!until || then === "none");
    live.set({ parting: { user, name, hidesInRooms: op === "block" || staysHidden } });
    live.friend(op, user);
  };
  const met = Boolean(live.greetings.of(user));
  return html`<div class="buttons end-friendship">
      <${Confirm} label="Remove friend" subject=${name} what=${destructive.removeFriend({ name, met })} onConfirm=${() => end("remove")} />
      <${Confirm} label="Block" subject=${name} what=${destructive.blockFriend({ name, met })} onConfirm=${() => end("block")} />
      <${ReportButton} live=${live} id=${user} name=${name} />
    </div>`;
}
