import assert from "node:assert/strict";
import { test } from "node:test";
import { timeText } from "../src/days.js";
import { Visits } from "../src/visits.js";

const now = 1_800_000_000_000;
const home = { user: "bob", place: "p1", name: "Home" };

/** Shows Bob exactly, and returns while the first read of the visits is pending. @param {import("node:test").TestContext} t */
async function reading(t) {
  /** @type {Record<string, (value: unknown) => void>} */
  const handlers = {};
  const bob = { user: "bob", precision: "exact", state: "idle", lat: 0, lng: 0 };
  let reads = 0;
  /** @type {(visits: object[]) => void} */
  let respond = () => {};
  const json = new Promise((resolve) => (respond = (visits) => resolve({ visits })));
  /** @param {object} change */
  const show = (change) => handlers.view({ entered: [], updated: [Object.assign(bob, change)], gone: [] });
  /** @type {Visits} */
  const visits = await new Promise((called) => {
    const made = new Visits(/** @type {any} */ ({
      me: { user: "alice" }, link: { state: "open" }, now: () => now, locate: () => ({ ...bob }), nameOf: String, emit() {},
      on: (/** @type {string} */ event, /** @type {() => void} */ fn) => (handlers[event] = fn),
      call: () => (reads++, called(made), { json: () => json }),
    }));
    show({});
  });
  t.after(() => visits.shut());
  /** @param {object[]} list */
  const answer = (list) => new Promise((done) => (respond(list), setImmediate(done)));
  return { visits, show, answer, frame: handlers.place, reads: () => reads };
}

test("a response does not undo the frames that overtook it", async (t) => {
  const { visits, answer, frame } = await reading(t);
  frame({ ...home, event: "left", ts: now });
  await answer([{ ...home, since: now - 1000 }]);
  assert.equal(visits.text("bob"), "");
});

test("of nested places the smallest, which arrives last, is shown, with its day", async (t) => {
  const { visits, answer, frame } = await reading(t);
  await answer([home]);
  assert.equal(visits.text("bob"), "at Home");
  const ts = now - 86_400_000;
  frame({ user: "bob", place: "p2", name: "Garden", event: "arrived", ts });
  assert.equal(visits.text("bob"), `at Garden since ${timeText(ts, now)}`);
});

test("a visit is shown only while the friend is live and exact", async (t) => {
  for (const change of [{ precision: "area" }, { state: "offline" }]) {
    const { visits, answer, show } = await reading(t);
    await answer([home]);
    show(change);
    assert.equal(visits.text("bob"), "");
  }
});

test("a visit is read again when the friend has moved away, and not as time passes", async (t) => {
  const { show, answer, reads } = await reading(t);
  await answer([home]);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  show({ lat: 0.001 });
  t.mock.timers.tick(3_600_000);
  assert.equal(reads(), 1);
  show({ lat: 0.01 });
  t.mock.timers.tick(3_600_000);
  assert.equal(reads(), 2);
});
