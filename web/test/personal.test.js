import assert from "node:assert/strict";
import { test } from "node:test";
import { personalOf } from "../src/personal.js";
import { markRead, unread } from "../src/unread.js";

const [local, session] = ["localStorage", "sessionStorage"].map((name) => {
  const items = new Map();
  Object.defineProperty(globalThis, name, { value: { getItem: items.get.bind(items), setItem: items.set.bind(items), removeItem: items.delete.bind(items) } });
  return items;
});
const room = { room: "r1", messages: [5, 9].map((ts) => ({ user: "cy", text: "hi", ts })) };

test("what release 0.11 stored goes to its own user, once, and ends with the sign-out", () => {
  const old = { "personal.ann": { name: "Ann" }, follow: "ann", "push-asked": "ann", "browsers-seen": 7, read: { "ann r1": 5, "bob r1": 9 } };
  for (const [key, value] of Object.entries(old)) local.set(`kith.${key}`, JSON.stringify(value));
  session.set("kith.discover", "ann");
  const values = (user) => ["name", "tracking", "section", "pushAsked", "browsersSeen"].map((name) => personalOf(user).get(name));
  assert.deepEqual(values("ann"), ["Ann", true, "discover", true, 7]);
  assert.deepEqual(values("bob").filter(Boolean), []);
  assert.deepEqual(["ann", "bob"].map((user) => unread(room, user).length), [1, 0]);
  markRead(room, "ann");
  assert.deepEqual(unread(room, "ann"), []);
  for (const user of ["ann", "bob"]) personalOf(user).clear();
  assert.deepEqual([...local, ...session], []);
});

test("a new guest keeps what was chosen before the server gave an ID", () => {
  const personal = personalOf("");
  personal.set("tracking", true);
  assert.equal(local.size, 0);
  personal.assign("guest~1");
  assert.equal(local.get("kith.personal.guest~1"), '{"tracking":true}');
  personal.clear();
  personal.set("room", "r1");
  assert.equal(local.size, 0);
});
