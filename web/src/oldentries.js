// Takes over what the pages of earlier releases have stored.
import { load, save } from "./saved.js";

/** Removes an entry of this tab if it names the user, and returns whether it did. @param {string} key @param {string} user */
function takeFromTab(key, user) {
  const named = globalThis.sessionStorage?.getItem(key) === user;
  if (named) sessionStorage.removeItem(key);
  return named;
}

/** The same for an entry of the browser. @param {string} key @param {string} user */
const takeFromBrowser = (key, user) => load(key) === user && save(key, null);

/** Moves the keys of release 0.11 into a user's store. @param {string} user @param {{set(name: string, value: unknown): void}} personal */
export function adoptOldEntries(user, personal) {
  if (takeFromTab("kith.follow", user)) personal.set("tracking", true);
  if (takeFromBrowser("kith.follow", user)) personal.set("tracking", true);
  if (takeFromTab("kith.discover", user)) personal.set("section", "discover");
  if (takeFromBrowser("kith.push-asked", user)) personal.set("pushAsked", true);

  const browsersSeen = load("kith.browsers-seen");
  if (browsersSeen && save("kith.browsers-seen", null)) personal.set("browsersSeen", browsersSeen);

  // Its keys are "USER ROOM".
  const read = Object.entries(load("kith.read") ?? {});
  const own = read.filter(([key]) => key.startsWith(`${user} `));
  if (own.length === 0) return;
  personal.set("read", own.map(([key, ts]) => [key.slice(user.length + 1), ts]));
  const others = read.filter((entry) => !own.includes(entry));
  save("kith.read", others.length > 0 ? Object.fromEntries(others) : null);
}

/** @typedef {import("./personal.js").Personal} Personal */

/** The ids of the follow links that the page of release 0.12 has failed to end. @param {Personal} personal @returns {string[]} */
const linkEndings = (personal) => personal.get("endedLinks") ?? [];

/**
 * Makes those endings choices. They also stay here until they are answered, since the client's storage may fail.
 * @param {Personal} personal @param {import("../../sdk/js/kith.js").KithClient} client
 */
export function adoptLinkEndings(personal, client) {
  for (const id of linkEndings(personal)) {
    const waits = client.choices.some(({ message }) => message.link === id);
    if (!waits) client.endLink(id).catch(() => {}); // the page shows it as waiting or refused
  }
}

/** @param {Personal} personal @param {{[field: string]: unknown}} answered The message of any choice. */
export function forgetLinkEnding(personal, answered) {
  const rest = linkEndings(personal).filter((id) => id !== answered.link);
  personal.set("endedLinks", rest.length > 0 ? rest : undefined);
}
