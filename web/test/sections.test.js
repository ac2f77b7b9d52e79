import assert from "node:assert/strict";
import { test } from "node:test";
import { landsOnDiscover, sectionsOf } from "../src/sections.js";

/** @param {boolean} strangers @param {object} [mine] @returns {any} */
const user = (strangers, mine = {}) => ({ me: {}, settings: { strangers }, mine: { friends: new Map(), history: true, ...mine } });

test("each section is a tab or is under Me, and at most five are tabs", () => {
  const layout = (/** @type {any} */ live, uses = { rooms: false, places: false }) => {
    const { tabs, more } = sectionsOf(live, uses);
    return [tabs, more].map((sections) => sections.map(([id]) => id).join(" ")).join(" | ");
  };
  assert.equal(layout(user(false)), "people rooms places track me | ");
  assert.equal(layout(user(false, { history: false, pools: ["fair"] })), "people rooms places me | track");
  assert.equal(layout(user(true)), "people discover rooms places me | track");
  assert.equal(layout(user(true, { pools: ["fair"] })), "discover people me | rooms places track");
  assert.equal(layout(user(true, { pools: ["fair"] }), { rooms: true, places: true }), "discover people rooms places me | track");
  assert.equal(layout({ me: { guest: true } }), "rooms me | ");
});

test("only a user with one pool and no friends lands on Discover", () => {
  const pools = ["fair"];
  const users = [user(true, { pools }), user(false, { pools }), user(true), user(true, { pools: ["fair", "club"] }), user(true, { pools, friends: new Map([["bob", {}]]) })];
  assert.deepEqual(users.map(landsOnDiscover), [true, false, false, false, false]);
});
