// How my friends and I stand to each other, and in words when they were last seen.
import { timeText } from "./days.js";
import { ago } from "./geo.js";
import { isOffline } from "./places.js";
import { load } from "./saved.js";

/** Maps the users whom this browser has invited, and has not seen since, to the expiry of their invite. */
export const invitedEntry = "kith.invited";

const dayMs = 86_400_000;
/** After this long, a friend who was online out of range may no longer be, so the age is shown. */
const currentMs = 120_000;
/** After a lost connection or node, the server needs at most this long to find a friend again. */
const returnMs = 15_000;

/** When somebody was seen, as one says it: "25 min ago", "today, 18:40", "yesterday, 18:40", "12 May". */
export function seen(at, now) {
  if (now - at < 3_600_000) return ago(now - at);
  const day = new Date(at);
  const days = Math.round((new Date(now).setHours(0, 0, 0, 0) - new Date(at).setHours(0, 0, 0, 0)) / dayMs);
  if (days === 0) return `today, ${timeText(at)}`;
  if (days === 1) return `yesterday, ${timeText(at)}`;
  if (days < 7) return `${day.toLocaleDateString([], { weekday: "long" })}, ${timeText(at)}`;
  return day.toLocaleDateString([], { day: "numeric", month: "long" });
}

/** The age of a last known position. */
function lastSeen(ms) {
  const days = Math.floor(ms / dayMs);
  return `last seen ${days === 0 ? ago(ms) : days === 1 ? "1 day ago" : `${days} days ago`}`;
}

/** Why friends who left my view may be where they are; the list of people says it later. */
const left = { away: "elsewhere", stale: "offline", offline: "offline" };

/**
 * How a friend stands to me now: {is, words}. is = near, far, reconnecting, elsewhere, offline, hidden (by
 * me), or ghost (I am one, and see nobody).
 */
export function standing(live, { user, share, state, last_seen: last }) {
  if (live.near.has(user)) return { is: "near", words: "" };
  const place = live.locate(user);
  if (isOffline(place)) return { is: "offline", words: lastSeen(live.now() - place.ts) };
  if (place) return { is: "far", words: "" };
  if (share?.mode === "none") return { is: "hidden", words: "" };
  if (live.ghost) return { is: "ghost", words: "not shown while you hide" };
  const gone = live.gone.get(user);
  const mayReturn = gone?.reason === "replaced" && (live.link.state !== "open" || live.now() - live.clockAhead - gone.at < returnMs);
  if (mayReturn) return { is: "reconnecting", words: "waiting for their location" };
  const newer = gone && gone.at > live.readAt && left[gone.reason];
  const is = newer || (state === "live" || state === "idle" ? "elsewhere" : "offline");
  const age = live.now() - live.clockAhead - (newer ? gone.at : live.readAt);
  if (is === "elsewhere") return { is, words: `online${age > currentMs ? ` ${ago(age)}` : ""}, not nearby` };
  if (gone?.reason === "stale" && newer) return { is, words: "no recent location" };
  const at = newer ? gone.at + live.clockAhead : last;
  if (!at && load(invitedEntry)?.[user] > live.now()) return { is, words: "invited" };
  return { is, words: at ? `last seen ${seen(at, live.now())}` : "not seen recently" };
}

/** My friends by how they stand to me, each group in the order in which one looks for them. */
export function groups(live) {
  const of = { near: [], far: [], reconnecting: [], elsewhere: [], offline: [], hidden: [], ghost: [] };
  const add = (f) => {
    const { is, words } = standing(live, f);
    of[is].push({ ...f, is, words });
  };
  for (const f of live.mine.friends?.values() ?? []) if (!live.locate(f.user)) add(f);
  live.located.forEach(add);
  const byName = (a, b) => live.nameOf(a.user).localeCompare(live.nameOf(b.user));
  for (const group of [of.near, of.far]) group.sort((a, b) => (a.distance_m ?? 0) - (b.distance_m ?? 0) || (a.user < b.user ? -1 : 1));
  of.offline.sort((a, b) => (b.ts ?? 0) - (a.ts ?? 0) || (b.last_seen ?? 0) - (a.last_seen ?? 0) || byName(a, b));
  for (const group of [of.reconnecting, of.elsewhere, of.hidden, of.ghost]) group.sort(byName);
  return of;
}
