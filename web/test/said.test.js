import assert from "node:assert/strict";
import { test } from "node:test";
import { Said } from "../src/said.js";

function fake() {
  const fns = {};
  const live = { near: new Map(), ghost: false, nameOf: (user) => user, on: (event, fn) => (fns[event] = fn) };
  const said = new Said(live, () => {});
  return { live, said, view: (change) => fns.view({ full: false, entered: [], updated: [], gone: [], ...change }), say: (text) => fns.say(text), change: () => fns.change() };
}

const friend = (user, far = 1234) => ({ user, distance_m: far, bearing_deg: 90 });

test("the first view is told as a whole, and to screen readers only", () => {
  const f = fake();
  f.live.near.set("a", friend("a")).set("b", friend("b"));
  f.view({ full: true, entered: [friend("a"), friend("b")] });
  assert.equal(f.said.sentence, "2 friends are nearby.");
  assert.equal(f.said.toasts.length, 0);
  f.view({ full: true, entered: [friend("c")] }); // after a reconnect: the difference
  assert.deepEqual([f.said.toasts[0].text, f.said.toasts[0].more], ["c is nearby", "1.2 km, east"]);
});

test("who answers a moment after the first view was there already", () => {
  const f = fake();
  f.view({ full: true });
  f.view({ entered: ["a", "b", "c", "d"].map((user) => friend(user)) });
  assert.equal(f.said.toasts.length, 0);
});

test("many at once are counted", () => {
  const f = fake();
  f.view({ entered: ["a", "b", "c", "d"].map((user) => friend(user)) });
  assert.deepEqual(f.said.toasts.map((t) => t.text), ["4 friends are now nearby."]);
  f.view({ gone: ["a", "b", "c", "d", "e"].map((user) => ({ user, reason: "stale" })) });
  assert.equal(f.said.toasts.at(-1).text, "5 friends are no longer nearby.");
});

test("each sentence is said in turn, once, and not when it is no longer so", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const f = fake();
  f.view({ entered: [friend("a")] });
  assert.equal(f.said.sentence, "a is nearby: 1.2 km, east.");
  f.view({ entered: [friend("b")] });
  f.say("Something else.");
  f.say("Something else.");
  f.view({ gone: [{ user: "b", reason: "away" }] });
  const heard = [];
  for (let i = 0; i < 4; i++) {
    t.mock.timers.tick(1200);
    heard.push(f.said.sentence);
  }
  assert.deepEqual(heard, ["Something else.", "b is no longer nearby.", "b is no longer nearby.", "b is no longer nearby."]);
  t.mock.timers.tick(60_000);
  assert.equal(f.said.toasts.length, 0);
});

test("who only was not there again after a reconnect is not announced", () => {
  const f = fake();
  f.view({ full: true, entered: [] });
  f.view({ full: true, gone: [{ user: "a", reason: "replaced" }] });
  assert.equal(f.said.toasts.length, 0);
});

test("P3: a ghost is told so, in whichever order the server says it, and not that friends stopped sharing", () => {
  const friends = ["a", "b", "c", "d"].map((user) => friend(user));
  for (const order of [["share", "view"], ["view", "share"]]) {
    const f = fake();
    f.live.near.set("a", friends[0]);
    const steps = {
      share: () => (f.live.ghost = true),
      view: () => (f.live.near.clear(), f.view({ gone: friends.map(({ user }) => ({ user, reason: "hidden" })) })),
    };
    for (const step of order) {
      steps[step]();
      f.change();
    }
    f.change();
    const says = () => f.said.toasts.map((t) => t.text).join();
    assert.equal(says(), "Your current location is hidden, and you cannot see your friends.");
    for (const [ghost, text] of [[false, "You are no longer hidden."], [true, "Your current location is hidden, and you cannot see your friends."]]) {
      f.live.ghost = ghost;
      f.change();
      assert.equal(says(), text, "only what is so");
    }
  }
});

test("P4: who comes up to me is announced once, and again only after having been away", () => {
  const f = fake();
  const heard = [];
  f.said.streetOf = ({ distance_m }) => (distance_m < 100 ? "" : "Bergstrasse");
  f.said.say = (text, { more }) => heard.push(`${text}: ${more}`);
  f.said.filled = true;
  for (const far of [340, 270, 220, 203, 180, 210, 150, 60, 250, 190, 300, 199]) f.view({ updated: [friend("bob", far)] });
  assert.deepEqual(heard, ["bob is nearby: 200 m, on Bergstrasse", "bob is nearby: 200 m, on Bergstrasse"]);
  f.view({ updated: [friend("bob", 400)] });
  f.view({ updated: [{ ...friend("bob", 100), precision: "area" }, { ...friend("bob", 100), acc: 900 }] });
  assert.equal(heard.length, 2, "who may be anywhere within a kilometre has not come near");
});

test("T2: an area is announced without the street or distance of its centre", () => {
  const f = fake();
  f.said.streetOf = () => "Bergstrasse";
  f.view({ entered: [{ ...friend("bob", 340), precision: "area" }] });
  assert.equal(f.said.toasts[0].more, "within 2 km");
});
