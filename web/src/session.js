// The sign-in that all tabs share and that survives a browser restart: the key from an invite,
// or a pasted token that the user chose to keep.
import { APIError, call } from "./api.js";
import { personalOf } from "./personal.js";
import { load, save } from "./saved.js";

/** @typedef {{user: string, name: string, token: string, at: null, kept: true}} Session */
/** @typedef {{user: string, name?: string, inviter?: string, introduce?: {user: string, name?: string}[]}} Preview */

const entry = "kith.session";

/** Whether a credential is a browser's revocable key rather than a JWT. @param {unknown} token */
export const isKey = (token) => typeof token === "string" && token.startsWith("kb_");

/** @param {string} user @param {string} token @returns {Session} */
export function keep(user, token) {
  save(entry, { user, token });
  return sessionOf(user, token);
}

/** @param {string} user @param {string} token @returns {Session} */
const sessionOf = (user, token) => ({ user, name: personalOf(user).get("name") || user, token, at: null, kept: true });

/** The stored session, if it is this user's. @param {string} user */
export function storedSession(user) {
  const stored = load(entry);
  return stored?.user === user ? sessionOf(user, stored.token) : null;
}

/** Returns the invite in the address, or null. It stays there until it is used, for a reload and a chat app's "Open in browser". */
export const takeSignIn = () => new URLSearchParams(location.hash.slice(1)).get("signin");

/** Removes an invite from the address bar and the tab's history. @param {"signin" | "invite"} kind */
export function dropInvite(kind) {
  if (new URLSearchParams(location.hash.slice(1)).has(kind)) history.replaceState(null, "", location.pathname);
}

/**
 * Restores the session, if any. The server also holds the key in a cookie, because Safari
 * purges localStorage after a week without a visit.
 * @param {number} [withinMs] how long to wait for the server before a stored key is used unchecked
 */
export async function resume(withinMs) {
  const { user, token } = load(entry) ?? {};
  if (token && !isKey(token)) return keep(user, token);
  try {
    const response = await call("POST", "signin/resume", { token, signal: token && withinMs ? AbortSignal.timeout(withinMs) : undefined });
    if (response.status !== 204) {
      const found = await response.json();
      return keep(found.user, found.key);
    }
  } catch (error) {
    if (token) return keep(user, token); // an outage signs nobody out
    throw error;
  }
  if (token) personalOf(user).clear(); // the key was revoked while the page was closed
  save(entry, null);
  return null;
}

/** Whose invite this is. It stays valid. @param {string} invite @returns {Promise<Preview>} */
export const preview = async (invite) => (await call("POST", "signin/preview", { body: { invite } })).json();

/** Uses up an invite, and revokes the key that it replaces. @param {string} invite @param {string[]} introduce the users who get a friend request */
export async function redeem(invite, introduce) {
  const previous = load(entry)?.token;
  const { user, key } = await (await call("POST", "signin/redeem", { body: { invite, introduce, device: browserName(navigator.userAgent) } })).json();
  const session = keep(user, key);
  // Revoking clears the cookie, and resuming sets it again. After a failure, the old key stays in the device list.
  if (isKey(previous)) await call("POST", "signin/end", { token: previous }).then(() => resume()).catch(() => {});
  return session;
}

/** Fails if the server cannot revoke the key, because the cookie would restore it. @param {string} token */
export async function signOut(token) {
  try {
    if (isKey(token)) await call("POST", "signin/end", { token });
  } catch (error) {
    if (!(error instanceof APIError && error.status === 401)) throw error;
  }
  if (load(entry)?.token === token) save(entry, null);
}

// The first match counts: most browsers also claim to be the later ones.
const browsers = { Edge: /Edg/, Opera: /OPR/, "Samsung Internet": /SamsungBrowser/, Firefox: /Firefox|FxiOS/, Chrome: /Chrom|CriOS/, Safari: /Safari/ };
const systems = { iPhone: /iPhone/, iPad: /iPad/, Android: /Android/, Windows: /Windows/, Mac: /Macintosh/, ChromeOS: /CrOS/, Linux: /Linux/ };

/** A name for the device list, such as "Chrome on Android". @param {string} agent */
export function browserName(agent) {
  const [browser = "Browser", system] = [browsers, systems].map((table) => Object.entries(table).find(([, pattern]) => pattern.test(agent))?.[0]);
  return system ? `${browser} on ${system}` : browser;
}
