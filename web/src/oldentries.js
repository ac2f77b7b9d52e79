// Moves what the page of release 0.11 stored under keys of its own into a user's store.
import { load, save } from "./saved.js";

/** Removes an entry of this tab if it names the user, and returns whether it did. @param {string} key @param {string} user */
function takeFromTab(key, user) {
  const named = globalThis.sessionStorage?.getItem(key) === user;
  if (named) sessionStorage.removeItem(key);
  return named;
}

/** The same for an entry of the browser. @param {string} key @param {string} user */
const takeFromBrowser = (key, user) => load(key) === user && save(key, null);

/** @param {string} user @param {{set(name: string, value: unknown): void}} personal */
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
