import assert from "node:assert/strict";
import { test } from "node:test";
import { BERLIN, fakeClient } from "./fakes.js";

/** @param {string} user @param {object} [more] */
const sos = (user, more) => ({ type: "sos", user, on: true, ts: 2, since: 1, ...more });

/** A connected client that has received an SOS from each user. @param {string[]} users */
async function calledBy(...users) {
  const w = fakeClient();
  await w.open();
  for (const user of users) w.ws.say(sos(user));
  return w;
}

test("sos() resolves with the number of friends who are told", async () => {
  const w = await calledBy();
  for (const [on, friends] of /** @type {const} */ ([[true, 3], [false, 0]])) {
    const answer = w.client.sos(on);
    const [{ id, ...frame }] = w.ws.take("sos");
    assert.deepEqual(frame, { type: "sos", on, key: frame.key, awaited: true });
    w.ws.say({ type: "ok", id, friends });
    assert.equal(await answer, friends);
  }
});

test("sosCalls has each user's newest call when the sos event fires", async () => {
  const w = await calledBy("alice", "bob");
  const before = w.client.sosCalls;
  /** @type {unknown[]} */
  const seen = [];
  w.client.on("sos", (/** @type {import("../kith.js").SOS} */ { user, on }) => seen.push([on, w.client.sosCalls.get(user)?.lat]));
  w.ws.say(sos("bob", BERLIN));
  w.ws.say({ type: "sos", user: "bob", on: false, ts: 3 });
  assert.deepEqual(seen, [[true, BERLIN.lat], [false, undefined]]);
  assert.deepEqual([...w.client.sosCalls.keys()], ["alice"]);
  assert.deepEqual(before.get("bob"), sos("bob"), "a snapshot does not change");
});

test("calls outlast a lost connection, and the next one replaces them", async () => {
  const w = await calledBy("bob", "carol");
  /** @type {string[][]} */
  const lists = [];
  w.client.on("sosCalls", (/** @type {Map<string, unknown>} */ calls) => lists.push([...calls.keys()]));
  w.ws.hangUp(1006);
  await w.clock.pass(1000);
  assert.equal(w.client.sosCalls.size, 2);
  await w.welcome();
  w.ws.say(sos("carol"));
  assert.deepEqual(lists, [[], ["carol"]]);
});

test("the call of a removed or blocked friend is dropped", async () => {
  const w = await calledBy("bob", "carol", "dan", "eve");
  w.ws.say({ type: "friend", user: "eve", op: "accepted" });
  w.ws.say({ type: "me", friends: [{ user: "eve", share: { mode: "area" } }], blocked: [{ user: "eve", removed: true }] });
  w.ws.say({ type: "friend", user: "bob", op: "removed" });
  w.ws.say({ type: "me", friends: [{ user: "carol", removed: true }] });
  w.ws.say({ type: "me", blocked: [{ user: "dan" }] });
  assert.deepEqual([...w.client.sosCalls.keys()], ["eve"]);
});

test("arrivals and departures are place events", async () => {
  const w = await calledBy();
  /** @type {unknown[]} */
  const seen = [];
  w.client.on("place", (/** @type {unknown} */ event) => seen.push(event));
  const frame = { type: "place", user: "bob", place: "p1", name: "Home", event: "arrived", ts: 1 };
  w.ws.say(frame);
  assert.deepEqual(seen, [frame]);
});
