// Notices that a sign-in has ended without a request from this tab.
import { isKey, storedSession } from "./session.js";

/** @import { Live } from "./types.js" */
/**
 * @typedef {object} Endings
 * @property {() => void} suspended The sign-in is valid again once the operator lifts that.
 * @property {(session: import("./session.js").Session) => void} renewed Another tab has replaced the user's key.
 * @property {() => void} revoked The server refuses the key or the guest.
 * @property {() => void} signedOut In another tab.
 */

const unauthorized = 4001;

/** Whether the server gives a suspension as its reason. Its code is that of other refusals too. @param {string} reason */
export const isSuspension = (reason) => reason === "This account is suspended.";

/** Calls at most one of the handlers, and returns what ends the watch. @param {Live} live @param {Endings} on */
export function watchEnding(live, on) {
  const { me } = live;
  /** The browser's sign-in, if this tab uses it and it is still this user's. */
  const session = () => (me.kept ? storedSession(me.user) : null);
  const onChange = () => {
    const { state, code, reason } = live.link;
    if (state !== "closed") return;
    if (isSuspension(reason)) return end(on.suspended);
    // Only a pasted token can be replaced on the page.
    const isFinal = code === unauthorized && (me.guest || isKey(me.token));
    if (!isFinal) return;
    const stored = session();
    end(stored && stored.token !== me.token ? () => on.renewed(stored) : on.revoked);
  };
  const offs = [live.on("change", onChange), live.personal.watch((cleared) => cleared && !session() && end(on.signedOut))];
  const stop = () => offs.forEach((off) => off());
  /** @param {() => void} handler */
  const end = (handler) => {
    stop();
    handler();
  };
  onChange();
  return stop;
}
