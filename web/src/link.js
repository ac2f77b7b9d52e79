// The state of the connection in words.
import { useState } from "preact/hooks";
import { chipOf } from "./allowed.js";
import { base, config } from "./config.js";
import { html } from "./html.js";
import { userOf } from "./identity.js";

const closes = {
  1006: "the connection was lost",
  4000: "the server rejected a message from this page",
  4001: "your sign-in was rejected",
  4002: "your sign-in has expired",
  4003: "Kith is open in another tab",
  4004: "signing in timed out",
  4005: "the rate limit was exceeded",
  4100: "the server is restarting",
  4101: "the connection was too slow",
  4102: "the connection timed out",
  4103: "the server had an internal error",
  4104: "the server is overloaded",
  4200: "the connection moved to another server",
};

/** Why the last connection ended, in words. */
export const closeText = ({ code, reason }) => (code && closes[code]) || (reason && reason.replace(/\.$/, "")) || "the connection was lost";

/** {short, long, tone} for a link; cutOff = the browser has no network, and nothing came since. */
export function linkText(link, cutOff = false) {
  const why = link.last ? closeText(link.last) : "";
  if (cutOff && link.state === "open") return { short: "Offline", long: "this device is offline", tone: "bad" };
  switch (link.state) {
    case "open":
      return { short: "Connected", long: "connected", tone: "good" };
    case "connecting":
      return { short: why ? "Reconnecting" : "Connecting", long: why ? `reconnecting: ${why}` : "connecting", tone: "busy" };
    case "waiting": {
      const s = Math.max(0, Math.ceil((link.retryAt - Date.now()) / 1000));
      const offline = navigator.onLine === false;
      return { short: offline ? "Offline" : `Retrying in ${s} s`, long: `${offline ? "this device is offline" : why || "the server is unreachable"}; retrying in ${s} s`, tone: "bad" };
    }
    case "closed":
      return { short: "Disconnected", long: why || "disconnected", tone: "bad" };
    default:
      return { short: "Starting", long: "starting", tone: "busy" };
  }
}

const marks = { good: "●", busy: "◌", bad: "▲", off: "○" };

/** Says whether others get the user's position, or why there is no connection. */
export function Chip({ live, pin, onOpen }) {
  const { link, cutOff } = live;
  const connection = linkText(link, cutOff);
  const { short, tone } = link.state === "open" && !cutOff ? chipOf(live, pin) : connection;
  return html`<button class="chip ${tone}" title=${connection.long} aria-label=${`${short}. Who can see me?`} id="link" data-state=${link.state} aria-haspopup="dialog" onClick=${onOpen}>
    <span aria-hidden="true">${marks[tone]}</span> ${short}</button>`;
}

/** Says why there is no connection, and what can be done about it. */
export function Banner({ live }) {
  const { link } = live;
  // A script cannot see why a connection failed, such as for an expired certificate, and a reload opens the saved page.
  if (link.failing && navigator.onLine !== false) {
    return html`<div class="banner"><p>${sentence(linkText(link).long)}.</p>
      <div class="buttons"><a class="button" id="test-connection" href=${`${base()}healthz`} target="_blank" rel="noopener">Test the connection</a></div></div>`;
  }
  if (link.state === "waiting" || live.cutOff) return html`<p class="banner">${sentence(linkText(link, live.cutOff).long)}.</p>`;
  if (link.state !== "closed") return null;
  const needsToken = link.code === 4001 || link.code === 4002;
  return html`<div class="banner"><p>${sentence(linkText(link).long)}.</p>
    ${needsToken ? html`<${TokenForm} user=${live.me.user} onToken=${(t) => live.reopen(t)} />` : html`<button class="primary" onClick=${() => live.reopen()}>Reconnect</button>`}
  </div>`;
}

const sentence = (s) => s.charAt(0).toUpperCase() + s.slice(1);

/** Asks for a link or a token; user = whose the token must be, "" = anybody's. */
export function TokenForm({ user, onToken }) {
  const [token, setToken] = useState("");
  const [wrong, setWrong] = useState("");
  const [stay, setStay] = useState(false);
  const submit = (e) => {
    e.preventDefault();
    // A page on the home screen has no address bar to open a link in.
    const fragment = token.match(/#(signin|room|token)=\S+/);
    if (fragment) return location.replace(fragment[0]);
    const whose = userOf(token);
    if (!whose) return setWrong("This is not a valid invite link or token. Check that you copied all of it.");
    if (user && whose !== user) return setWrong(`This token is for ${whose}, not for ${user}.`);
    onToken(token.trim(), stay);
  };
  return html`<form class="field" onSubmit=${submit}>
    <label for="token">Invite link${config.invites && !user ? "" : " or token"}</label>
    <input id="token" required autocapitalize="none" spellcheck=${false} autocomplete="off" value=${token} aria-invalid=${wrong !== ""} aria-describedby="token-wrong"
      onInput=${(e) => { setToken(e.currentTarget.value); setWrong(""); }} />
    ${!user && userOf(token) && html`<label class="check"><input type="checkbox" checked=${stay} onChange=${(e) => setStay(e.currentTarget.checked)} /> Stay signed in on this browser</label>`}
    <p id="token-wrong" class="wrong" role="alert">${wrong}</p>
    <button class="primary">Sign in</button>
  </form>`;
}
