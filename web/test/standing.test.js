import assert from "node:assert/strict";
import { test } from "node:test";
import { groups, seen, standing } from "../src/standing.js";

const exact = { mode: "exact" };
const none = { mode: "none" };
const friend = (user, more = {}) => ({ user, state: "offline", share: exact, ...more });
const now = new Date(2026, 4, 20, 12).getTime();

const fake = () => ({
  near: new Map(), far: new Map(), gone: new Map(), ghost: false, readAt: now - 1, clockAhead: 0, now: () => now, nameOf: (user) => user, mine: {},
  locate(user) {
    return this.near.get(user) ?? this.far.get(user);
  },
  get located() {
    return [...new Map([...this.far, ...this.near]).values()];
  },
});

test("P2: each friend is there, with how they stand to me", () => {
  const live = fake();
  live.near.set("n", { user: "n", distance_m: 540 }).set("m", { user: "m", distance_m: 20 });
  const is = (f) => Object.values(standing(live, f)).join(": ");
  assert.equal(is(friend("n")), "near: ");
  assert.equal(is(friend("h", { share: none, state: "live" })), "hidden: ");
  assert.equal(is(friend("a", { state: "live" })), "elsewhere: online, not nearby");
  assert.equal(is(friend("o", { last_seen: now - 1_500_000, share: { mode: "area" } })), "offline: last seen 25 min ago");
  assert.equal(is({ user: "just accepted", share: exact }), "offline: not seen recently");
  live.mine.friends = new Map([friend("h", { share: none }), friend("old", { last_seen: 1 }), friend("o", { last_seen: now }), friend("b", { state: "idle" }), friend("a", { state: "live" }), friend("n"), friend("m")].map((f) => [f.user, f]));
  const users = Object.fromEntries(Object.entries(groups(live)).map(([name, all]) => [name, all.map((f) => f.user)]));
  assert.deepEqual(users, { near: ["m", "n"], far: [], reconnecting: [], elsewhere: ["a", "b"], offline: ["o", "old"], hidden: ["h"], ghost: [] });
  live.ghost = true;
  live.near.clear();
  assert.deepEqual(groups(live).ghost.map((f) => f.user), ["a", "b", "m", "n", "o", "old"]);
});

test("who has just left is where the view says, until the people are read anew", () => {
  const live = fake();
  for (const [reason, is] of [["away", "elsewhere: online, not nearby"], ["offline", "offline: last seen just now"], ["stale", "offline: no recent location"]]) {
    live.gone.set("f", { user: "f", reason, at: now });
    assert.equal(Object.values(standing(live, friend("f", { state: reason === "away" ? "offline" : "live" }))).join(": "), is);
  }
  live.readAt = now + 1;
  assert.equal(standing(live, friend("f", { state: "live" })).is, "elsewhere");
});

test("a friend who is missing from a new connection's view is not called out of range at once", () => {
  const is = (state, age) => standing({ ...fake(), link: { state }, gone: new Map([["f", { reason: "replaced", at: now - age }]]) }, friend("f", { state: "live" })).is;
  assert.deepEqual([is("open", 1000), is("waiting", 60_000), is("open", 60_000)], ["reconnecting", "reconnecting", "elsewhere"]);
});

test("a friend out of range is not called online long after the last news", () => {
  const live = { ...fake(), readAt: now - 600_000 };
  assert.equal(standing(live, friend("f", { state: "live" })).words, "online 10 min ago, not nearby");
});

test("when somebody was seen is said as people say it", () => {
  const at = (...date) => seen(new Date(...date).getTime(), now).replace(/,? ?\d?\d:\d\d.*/, " …");
  assert.equal(seen(now - 60_000 * 25, now), "25 min ago");
  assert.deepEqual([at(2026, 4, 20, 9), at(2026, 4, 19, 23, 50), at(2026, 4, 17, 8)], ["today …", "yesterday …", `${new Date(2026, 4, 17).toLocaleDateString([], { weekday: "long" })} …`]);
  assert.ok(!at(2026, 2, 1).includes("…"));
});

test("a friend with a last known position is offline, and listed once", () => {
  const live = fake();
  const place = { user: "gran", state: "offline", ts: now - 3 * 86_400_000, distance_m: 40 };
  live.far.set("gran", place).set("ben", { user: "ben", state: "live", distance_m: 90_000 });
  live.mine.friends = new Map([friend("gran", { state: "live" }), friend("ben"), friend("o", { last_seen: now })].map((f) => [f.user, f]));
  assert.deepEqual(standing(live, friend("gran")), { is: "offline", words: "last seen 3 days ago" });
  const { near, far, elsewhere, offline } = groups(live);
  assert.deepEqual([near, far, elsewhere, offline].map((all) => all.map((f) => f.user)), [[], ["ben"], [], ["gran", "o"]]);
});
