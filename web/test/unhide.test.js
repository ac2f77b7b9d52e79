import assert from "node:assert/strict";
import { test } from "node:test";
import { Choices } from "../src/choices.js";
import { Unhide, hidesOf } from "../src/unhide.js";

const stored = new Map();
const page = Object.assign(new EventTarget(), { hidden: false });
const localStorage = { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored), removeItem: stored.delete.bind(stored) };
for (const [name, value] of Object.entries({ document: page, localStorage })) Object.defineProperty(globalThis, name, { value });
const [exact, area, none] = ["exact", "area", "none"].map((mode) => ({ mode }));

/** @param {object | undefined} share @param {Record<string, object>} friends @param {object[]} [waiting] */
function liveWith(share, friends, waiting = []) {
  /** @type {Set<{event: string, fn: Function}>} */
  const listeners = new Set();
  const queue = (/** @type {object} */ message) => new Promise((resolve, reject) => live.client.choices.push({ message, made: Date.now(), resolve, reject }));
  /** @type {any} */
  const live = {
    me: { user: "ann" }, mine: { share, friends: new Map(Object.entries(friends)) }, link: { state: "open" }, clockAhead: 0, now: Date.now,
    client: { choices: [], sosCalls: new Map(), sendSOS: () => queue({ type: "sos" }), share: (/** @type {object} */ s) => queue({ type: "share", ...s }) },
    call: async (/** @type {string} */ method, /** @type {string} */ _path, /** @type {any} */ { body }) => (method === "POST" ? queue(body.choice) : { json: () => ({ share: { ...none, then: "area" } }) }),
    awake: () => live.client,
    greetings: { of: (/** @type {string} */ user) => user === "match" },
    shareWith: (/** @type {string} */ user) => (user ? friends[user] : share),
    on: (/** @type {string} */ event, /** @type {Function} */ fn, entry = { event, fn }) => (listeners.add(entry), () => listeners.delete(entry)),
    emit: (/** @type {string} */ event, /** @type {unknown} */ what) => listeners.forEach((l) => l.event === event && l.fn(what)),
  };
  waiting.forEach(queue);
  return Object.assign(live, { choices: new Choices(live) });
}

test("only the hides that keep the position of an SOS from everybody end, at the earlier precision", () => {
  const ends = (/** @type {Parameters<typeof liveWith>} */ ...state) => hidesOf(liveWith(...state)).map(({ user, mode }) => `${user}:${mode}`).join(" ");
  assert.equal(ends(exact, { bob: exact, eve: none }), "");
  assert.equal(ends(none, { bob: exact, eve: none }), ":exact");
  assert.equal(ends(none, {}), "");
  assert.equal(ends({ ...none, until: Infinity, then: "area" }, { bob: exact }), ":area");
  assert.equal(ends({ ...none, until: 1, then: "exact" }, { bob: exact }), "");
  assert.equal(ends({ ...area, until: 1, then: "none" }, { bob: exact }), ":area");
  assert.equal(ends(exact, { bob: none, eve: { ...none, then: "area" } }), "bob:exact eve:area");
  assert.equal(ends(none, { bob: none }), ":exact bob:exact");
  assert.equal(ends(area, { bob: exact }, [{ type: "share", ...none }]), ":area");
  assert.equal(ends(exact, { bob: none, eve: exact }, [{ type: "friend", op: "block", user: "eve" }]), "bob:exact");
});

test("an SOS reopens no share with a match, even one whose conversation is deleted", () => {
  const ended = { ...none, then: "area" };
  const ends = (/** @type {Parameters<typeof liveWith>} */ ...state) => hidesOf(Object.assign(liveWith(...state), { settings: { strangers: true } })).map(({ user }) => user);
  assert.deepEqual(ends(exact, { match: none }), []);
  assert.deepEqual(ends(exact, { unlisted: ended }), []);
  assert.deepEqual(ends(none, { match: ended }), [], "ending the hide from everyone would reach nobody");
  assert.deepEqual(ends(none, { match: ended, bob: none }), ["", "bob"]);
  assert.deepEqual(ends(none, { match: area }), [""]);
});

/** A hidden user has chosen "Show my location and send". @param {import("node:test").TestContext} t */
function pressed(t, live = liveWith(none, { bob: exact })) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: Date.now() });
  /** @type {any} */
  const pin = { server: { ts: Date.now() - 1 }, locate() {}, on: live.on.bind(null, "pin") };
  let unhide = new Unhide(live, pin);
  unhide.send(hidesOf(live));
  /** Returns what the outbox then holds. */
  const after = async (ms = 0) => {
    t.mock.timers.tick(ms);
    await new Promise(setImmediate);
    return live.client.choices.map((/** @type {any} */ { message }) => message.mode ?? message.type).join();
  };
  const answer = (state = "confirmed", friends = 0) => {
    const choice = live.client.choices.shift();
    choice.resolve();
    live.emit("choice", { ...choice, state, answer: state === "confirmed" ? { friends } : undefined });
    return after();
  };
  return { live, pin, after, answer, reload: () => (unhide.shut(), (unhide = new Unhide(live, pin))) };
}

test("the hide ends once the server has a new fix", async (t) => {
  const { live, pin, after, answer } = pressed(t);
  assert.deepEqual([await after(), await answer(), await after(2000)], ["sos", "", ""]);
  pin.server.ts = Date.now();
  live.emit("pin");
  assert.deepEqual([await after(), await answer(), await answer(), await after(60_000), stored.size], ["exact", "sos", "", "", 0]);
});

test("locking the screen ends the wait for a fix", async (t) => {
  const { after, answer } = pressed(t);
  await answer();
  page.dispatchEvent(new Event("visibilitychange"));
  assert.equal(await after(), "exact");
});

test("the hide ends after an outage, reloads and a share that failed", async (t) => {
  const { live, after, answer, reload } = pressed(t);
  assert.equal(await after(600_000), "sos");
  reload();
  await answer();
  reload();
  live.client.sosCalls.set("ann", {});
  live.emit("change");
  assert.equal(await after(3000), "exact");
  assert.equal(live.client.choices[0].message.age_ms, 603_000, "the server keeps a later hide");
  live.client.choices[0].reject({ temporary: true });
  assert.deepEqual([await answer("refused"), await after(2000)], ["", "exact"]);
});

test("a page that has never connected asks the server for the precision", async (t) => {
  const { answer } = pressed(t, Object.assign(liveWith(undefined, {}), { link: {} }));
  assert.equal(await answer(), "area");
});

/** @type {Record<string, (user: ReturnType<typeof pressed>) => Promise<unknown>>} */
const reasons = {
  "is cancelled": ({ answer }) => answer("cancelled"),
  "finds that another device has ended it": ({ live, answer }) => {
    live.call = async () => ({ json: () => ({ share: area }) });
    return answer("confirmed", 1);
  },
  "has waited for over an hour": ({ after, answer }) => after(3_600_001).then(() => answer()),
  "is ended on another device": ({ live, answer }) => answer().then(() => live.emit("sos", { user: "ann", on: false })),
  "is followed by another hide": ({ live, answer }) => (live.client.share(none), answer().then(() => answer())),
};
for (const [reason, happen] of Object.entries(reasons)) {
  test(`the hide stays if the SOS ${reason}`, async (t) => {
    const user = pressed(t);
    await happen(user);
    assert.doesNotMatch(await user.after(60_000), /exact/);
    assert.equal(stored.size, 0);
  });
}

test("a hide from everyone ends although the SOS has reached friends", async (t) => {
  const { after, answer } = pressed(t);
  await answer("confirmed", 1);
  assert.equal(await after(3000), "exact");
  assert.deepEqual([await answer(), await answer("confirmed", 1), await after(60_000), stored.size], ["sos", "", "", 0]);
});

test("hides from single friends stay if the SOS has reached one", async (t) => {
  const { after, answer } = pressed(t, liveWith(exact, { bob: none }));
  await answer("confirmed", 1);
  assert.deepEqual([await after(60_000), stored.size], ["", 0]);
});
