import assert from "node:assert/strict";
import { test } from "node:test";
import { chipOf, markOf, seenBy } from "../src/allowed.js";

const entries = (all = {}) => new Map(Object.entries(all).map(([id, mode]) => [id, typeof mode === "string" ? { mode } : mode]));

const pin = { reports: true };

function page({ friends = "exact", exceptions, rooms, links, state = "current", strangers, guest } = {}) {
  const allowed = { friends: { mode: friends }, exceptions: entries(exceptions), rooms: entries(rooms), links: entries(links), position: { state, this_device: true } };
  return { me: { guest }, link: { state: "open" }, allowed, client: { allowed, strangers }, clockAhead: 0 };
}

test("the sentence names everybody who is allowed a position", () => {
  const says = (given) => seenBy(page(given), pin);
  assert.equal(says(), "Friends can see your location");
  assert.equal(says({ rooms: { hidden: "none" } }), "Friends can see your location");
  assert.equal(says({ rooms: { ride: "exact" } }), "Friends and your room can see your location");
  assert.equal(says({ friends: "area", rooms: { ride: "area", search: "area" } }), "Friends and 2 rooms can see only your area");
  assert.equal(says({ links: { a: "exact" }, exceptions: { bob: "none" } }), "Friends and your link can see your location, with 1 exception");
  assert.match(says({ strangers: { on: true } }), /strangers can see that you are nearby/);
  assert.doesNotMatch(says({ strangers: { on: true, status: "rough" } }), /strangers/);
  assert.match(says({ strangers: { on: true, status: "limit" } }), /strangers can see/, "the limit restricts only looking");
  assert.equal(says({ friends: "none" }), "Your location is hidden");
  assert.equal(says({ state: "stale" }), "Your last location is too old to share");
  assert.equal(says({ guest: true, rooms: { ride: "none" } }), "Your location is hidden");
});

test("the chip says Live only while others get a current position", () => {
  const chips = [{}, { state: "none" }, { state: "stale" }, { state: "withheld" }, { friends: "none" }, { friends: "area" }].map((given) => chipOf(page(given), pin).short);
  assert.deepEqual(chips, ["Live", "No location", "Not live", "Delayed", "Hidden", "Area only"]);
  assert.equal(chipOf({ ...page(), client: {} }, pin).short, "Connected");
  assert.equal(chipOf(page(), { reports: false }).short, "Stopped");
});

test("rows are marked once friends get different things", () => {
  assert.equal(markOf(page(), "bob"), "");
  const live = page({ exceptions: { bob: { mode: "none", until: 7, then: "area" }, cleo: { mode: "exact", until: 8, then: "none" } } });
  assert.deepEqual(["bob", "cleo", "dan"].map((user) => markOf(live, user).replace(/until .*, then/, "until …, then")), [
    "cannot see your location until …, then sees your area", "sees your location until …, then nothing", "sees your location",
  ]);
});
