import assert from "node:assert/strict";
import { test } from "node:test";
import { Handover } from "../src/handover.js";

/** A browser whose server keeps the latest connection. Everything is delivered by a timer. */
function browser(t) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const tabs = [];
  let current;
  const inTab = (tab, fn) => {
    const before = current;
    current = tab;
    if (!tab.frozen) fn();
    current = before;
  };
  const schedule = setTimeout;
  t.mock.method(globalThis, "setTimeout", (fn, ms) => schedule(inTab, ms, current, fn));
  globalThis.document = { get hidden() { return current.hidden; }, addEventListener: (...args) => current.events.addEventListener(...args) };
  globalThis.addEventListener = globalThis.document.addEventListener;
  globalThis.BroadcastChannel = class {
    addEventListener = globalThis.document.addEventListener;
    postMessage(data) {
      for (const tab of tabs) if (tab !== current) schedule(inTab, 1, tab, () => tab.events.dispatchEvent(new MessageEvent("message", { data })));
    }
  };
  const world = { connects: 0, holder: undefined };
  world.replace = (tab) => inTab(tab, () => tab.handover.update("replaced"));
  const connect = (tab) => {
    world.connects++;
    tab.handover.update("holder");
    setTimeout(() => {
      if (world.holder && world.holder !== tab) world.replace(world.holder);
      world.holder = tab;
      tab.handover.update("holder", true);
    }, 20);
  };
  world.pass = (ms) => {
    for (let passed = 0; passed < ms; passed += 10) t.mock.timers.tick(10);
  };
  world.open = (hidden) => {
    const tab = { hidden, events: new EventTarget() };
    tabs.push(tab);
    inTab(tab, () => ((tab.handover = new Handover({ user: "ann" }, () => connect(tab))), connect(tab)));
    world.pass(100);
    return tab;
  };
  world.fire = (tab, type, changes) => (inTab(Object.assign(tab, changes), () => tab.events.dispatchEvent(new Event(type))), world.pass(100));
  return world;
}

for (const hidden of [false, true]) {
  test(`three ${hidden ? "hidden" : "visible"} tabs leave the connection with the latest, until it crashes or closes`, (t) => {
    const b = browser(t);
    const tabs = [b.open(hidden), b.open(hidden), b.open(hidden)];
    b.pass(60_000);
    assert.deepEqual([b.connects, tabs.indexOf(b.holder)], [3, 2]);
    b.holder.frozen = true;
    b.pass(7100);
    const [successor, connects] = [b.holder, b.connects];
    b.pass(60_000);
    assert.deepEqual([successor.frozen, b.connects], [undefined, connects]);
    b.fire(successor, "pagehide");
    successor.frozen = true;
    b.pass(600);
    assert.equal(b.holder.frozen, undefined);
  });
}

test("the visible tab has the connection", (t) => {
  const b = browser(t);
  const [first, second] = [b.open(false), b.open(true)];
  assert.ok(b.holder === first);
  b.fire(second, "visibilitychange", { hidden: false });
  assert.ok(b.holder === second);
  b.fire(second, "visibilitychange", { hidden: true });
  assert.ok(b.holder === first);
});

test("a tab that another device has displaced does not reconnect by itself", (t) => {
  const b = browser(t);
  b.replace(b.open(false));
  b.pass(60_000);
  assert.equal(b.connects, 1);
});
