import assert from "node:assert/strict";
import { test } from "node:test";

const page = Object.assign(new EventTarget(), { hidden: false, querySelector: () => null });
/** The callback of the latest request for a position. @type {(position: object) => void} */
let found;
const ask = (/** @type {typeof found} */ callback) => void (found = callback);
const navigator = { geolocation: { watchPosition: ask, getCurrentPosition: ask, clearWatch() {} } };
for (const [name, value] of Object.entries({ document: page, isSecureContext: true, navigator })) Object.defineProperty(globalThis, name, { value });
const { Pin } = await import("../src/pin.js");

/** A page that has reported the latitude 1. @param {import("node:test").TestContext} t */
function following(t) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const loaded = load(t, new Map());
  void loaded.pin.follow();
  loaded.measures(1);
  loaded.shows(true);
  return loaded;
}

/** @param {import("node:test").TestContext} t @param {Map<string, unknown>} stored What the browser keeps for the user. */
function load(t, stored) {
  const tick = (/** @type {number} */ ms) => t.mock.timers.tick(ms);
  const began = Date.now();
  const client = {
    fixes: /** @type {{lat: number, ts?: number}[]} */ ([]),
    stills: false,
    pending: 1,
    state: "open",
    takeLead: async () => {},
    fix: (/** @type {{lat: number}} */ fix) => (client.fixes.push(fix), (client.stills = true)),
    still: () => (client.stills = true),
    pauseStills: () => (client.stills = false),
  };
  const pin = new Pin({ client, me: { user: "ann" }, replaced: false, personal: Object.assign(stored, { watch: () => () => {} }), takeOver() {}, on: () => () => {}, now: Date.now });
  t.after(() => pin.shut());
  const shows = (/** @type {boolean} */ this_device) => pin.onSelf({ lat: 1, lng: 1, until: began + 3_600_000, this_device });
  const measures = (/** @type {number} */ latitude, timestamp = began) => (found({ coords: { latitude, longitude: 1 }, timestamp }), tick(1000));
  const sent = () => client.fixes.map(({ lat }) => lat).join() + (client.stills ? " and stills" : "");
  return { pin, client, tick, shows, measures, sent, stored };
}

const hide = (/** @type {boolean} */ hidden) => Object.assign(page, { hidden }).dispatchEvent(new Event("visibilitychange"));

/** @type {Record<string, (pin: InstanceType<typeof Pin>) => void>} */
const occasions = { "an SOS": (pin) => pin.locate(), "a reconnect": (pin) => pin.onConnected(), "a time in the background": () => (hide(true), hide(false)) };
for (const [name, happen] of Object.entries(occasions)) {
  test(`after ${name}, only a new fix competes with another device`, (t) => {
    const { pin, tick, shows, measures, sent } = following(t);
    shows(false);
    happen(pin);
    measures(1);
    tick(60_000);
    assert.equal(sent(), "1");
    measures(2);
    assert.equal(sent(), "1,2 and stills");
  });

  test(`after ${name}, a browser at rest stays online`, (t) => {
    const { pin, tick, measures, sent } = following(t);
    happen(pin);
    tick(60_000);
    assert.equal(sent(), "1");
    measures(1);
    tick(60_000);
    assert.equal(sent(), "1 and stills");
  });
}

test("the browser measures again when the server asks to confirm a new cell, but not after a stop", (t) => {
  const { pin, client, tick, measures, sent } = following(t);
  Object.assign(client, { strangers: { status: "no_fix", cause: "unconfirmed" } });
  pin.confirmCell();
  const watch = found;
  tick(6000);
  assert.notEqual(found, watch);
  measures(1, Date.now() + 1); // a new fix has another time
  assert.equal(sent(), "1,1 and stills");
  pin.confirmCell();
  pin.stop();
  tick(60_000);
  assert.deepEqual([sent(), pin.following], ["1,1", false]);
});

test("a hidden page sends no stills", (t) => {
  const { measures, sent } = following(t);
  t.after(() => hide(false));
  hide(true);
  assert.equal(sent(), "1");
  measures(2);
  assert.equal(sent(), "1,2");
});

test("a cached fix keeps its time", (t) => {
  const { pin, client, measures, sent } = following(t);
  const taken = Date.now() - 600_000;
  void pin.follow();
  measures(2, taken);
  assert.deepEqual([sent(), client.fixes[1].ts], ["1,2", taken]);
});

test("an SOS replaces a manual position with one fix, and does not start tracking", (t) => {
  const { pin, shows, measures, sent } = following(t);
  pin.moveTo({ lat: 2, lng: 1 }, true);
  shows(false);
  pin.locate();
  assert.equal(sent(), "1,2");
  measures(3);
  assert.deepEqual([sent(), pin.following, pin.byHand], ["1,2,3", false, false]);
});

for (const age of [20_000, 100_000]) {
  test(`after a reload, a fix that was taken ${age} ms ago has the time of its first report`, (t) => {
    const { client, measures, stored, pin } = following(t);
    const taken = Date.now() - age;
    measures(2, taken);
    hide(true);
    const kept = new Map(stored);
    pin.shut();
    hide(false);
    const reloaded = load(t, kept);
    reloaded.measures(2, taken);
    assert.ok(Number(client.fixes[1].ts) > taken);
    assert.equal(reloaded.client.fixes[0].ts, client.fixes[1].ts);
    assert.doesNotMatch(JSON.stringify([...kept]), /lat/);
  });
}

/** What the server has after a cached fix and its still, and how often the page then reports that fix. @type {[string, object | null, number][]} */
const answers = [
  ["no position", null, 2],
  ["a stale position", { lat: 2, lng: 1, until: 0, this_device: true }, 2],
  ["a later position that was set by hand", { lat: 3, lng: 1, until: Infinity, this_device: true }, 2],
  ["that fix", { lat: 2, lng: 1, until: Infinity, this_device: true }, 1],
  ["the position of another device", { lat: 3, lng: 1, until: Infinity, this_device: false }, 1],
];
for (const [name, position, reports] of answers) {
  test(`if the server has ${name} after a cached fix, the page reports it ${reports === 1 ? "once" : "as a new one"}`, (t) => {
    const { pin, client, tick, measures } = following(t);
    const taken = Date.now() - 100_000;
    client.pending = 0;
    void pin.use();
    measures(2, taken);
    pin.onSelf(position);
    for (let second = 1; second < 10; second++) tick(1000);
    const sent = client.fixes.slice(1);
    assert.deepEqual(sent.map(({ ts }) => ts === taken), [true, false].slice(0, reports));
  });
}
