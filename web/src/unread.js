// Which messages of rooms and greetings this browser has shown. It goes by time, because message numbers start
// again when a room moves to another node.
import { personalOf } from "./personal.js";

/** @typedef {Pick<import("../../sdk/js/kith.js").Room, "room" | "messages">} Room */

const maxRooms = 500;

/** For each room, the time of the last message shown; the oldest entry first. @param {string} user @returns {[string, number][]} */
const readBy = (user) => personalOf(user).get("read") ?? [];

/** @param {Room} room @param {string} user */
export function unread(room, user) {
  const received = room.messages.filter((m) => m.text && m.user !== user);
  if (received.length === 0) return received;
  const last = readBy(user).find(([id]) => id === room.room)?.[1] ?? 0;
  return received.filter((m) => m.ts > last);
}

/** @param {Room} room @param {string} user */
export function markRead(room, user) {
  const newest = unread(room, user).at(-1);
  if (!newest) return;
  const others = readBy(user).filter(([id]) => id !== room.room);
  personalOf(user).set("read", [...others, [room.room, newest.ts]].slice(-maxRooms));
}
