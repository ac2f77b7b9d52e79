// The parts of Web Push that the browser tests cannot reach: a real subscription, and a click.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";

const scope = "https://kith.test/map/";
/** @type {string[]} */
const log = [];
/** @param {string} entry @param {unknown} [result] */
const logged = (entry, result) => async () => (log.push(entry), result);
/** @type {Map<string, string>} */
const stored = new Map();
/** @type {Record<string, (event: object) => void>} */
const handlers = {};
/** @type {{url: string, focus: () => unknown}[]} */
const windows = [];
const registration = {
  scope, active: {}, getNotifications: async () => [],
  pushManager: { subscribe: logged("subscribe", { toJSON: () => ({}) }), getSubscription: async () => ({ unsubscribe: logged("unsubscribe") }) },
};
const globals = {
  window: globalThis, isSecureContext: true, PushManager: {}, Notification: { permission: "granted" },
  document: { querySelector: () => null }, location: { href: scope },
  localStorage: { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored), removeItem: stored.delete.bind(stored) },
  navigator: { serviceWorker: { register: async () => registration, getRegistration: async () => registration } },
  self: {
    registration, addEventListener: (/** @type {string} */ type, /** @type {() => void} */ fn) => (handlers[type] = fn),
    clients: { matchAll: async () => windows, openWindow: (/** @type {string} */ url) => log.push(`open ${url}`) },
  },
};
for (const [name, value] of Object.entries(globals)) Object.defineProperty(globalThis, name, { value });
const { APIError } = await import("../src/api.js");
const { isLost, isSubscribed, resumePush, subscribe, unsubscribe } = await import("../src/push.js");
await import("../src/sw.js");

/** @param {string} user @param {string} key the server's @returns {any} */
const live = (user, key) => ({ me: { user }, call: async () => ({ json: async () => ({ key, id: "s1" }) }) });

/** @param {Promise<unknown>} action @returns {Promise<string[]>} */
const effects = (action) => action.then(() => log.splice(0));

test("a subscription is renewed for its own user and key, and otherwise cancelled", async () => {
  await effects(subscribe(live("alice", "old")));
  assert.deepEqual(await effects(resumePush(live("alice", "old"))), ["subscribe"]);
  assert.deepEqual(await effects(resumePush(live("alice", "new"))), ["unsubscribe", "subscribe"]);
  assert.deepEqual(await effects(resumePush(live("bob", "new"))), ["unsubscribe"]);
  assert.deepEqual(await effects(resumePush(live("alice", "new"))), []);
});

test("opening the page does not renew a failing subscription, but turning it on does", async () => {
  await effects(subscribe(live("alice", "key")));
  /** @type {string[]} */
  const methods = [];
  const answer = { key: "key", id: "s1", subscriptions: [{ id: "s1", failing: { since: 1, status: 403 } }] };
  const failing = { ...live("alice", "key"), call: async (/** @type {string} */ method) => (methods.push(method), { json: async () => answer }) };
  await effects(resumePush(failing));
  await effects(subscribe(failing));
  assert.deepEqual(methods, ["GET", "GET", "PUT"]);
});

test("opening the page subscribes again after a restore, unless the user has turned notifications off", async () => {
  /** @type {string[]} */
  const methods = [];
  const answer = { key: "key", id: "s1", subscriptions: [] };
  const restored = { ...live("alice", "key"), call: async (/** @type {string} */ method) => (methods.push(method), { json: async () => answer }) };
  await effects(subscribe(live("alice", "key")));
  await effects(resumePush(restored));
  assert.deepEqual(methods.splice(0), ["GET", "PUT"]);
  await effects(unsubscribe(live("alice", "key")));
  await effects(resumePush(restored));
  assert.ok(!methods.includes("PUT"));
});

test("a browser that has lost its storage finds its subscription in the server's list", async (t) => {
  const endpoint = "https://push.test/1";
  const id = createHash("sha256").update(endpoint).digest("hex").slice(0, 32);
  const options = { applicationServerKey: Uint8Array.of(251, 255).buffer };
  t.mock.method(registration.pushManager, "getSubscription", async () => ({ endpoint, options }));
  /** @param {string} user @param {string} listed */
  const listing = (user, listed) => ({ ...live(user, ""), call: async () => ({ json: async () => ({ key: "-_8", id, subscriptions: [{ id: listed }] }) }) });
  stored.clear();
  assert.deepEqual(await effects(resumePush(listing("bob", "another"))), []);
  assert.equal(isSubscribed("bob"), false);
  assert.deepEqual(await effects(resumePush(listing("alice", id))), ["subscribe"]);
  assert.equal(isSubscribed("alice"), true);
});

test("signing out cancels the subscription even if the server is down", async () => {
  await effects(subscribe(live("alice", "key")));
  assert.deepEqual(await effects(unsubscribe({ ...live("alice", "key"), call: () => Promise.reject(new Error("down")) })), ["unsubscribe"]);
});

test("notifications are off once the server refuses the subscription, but not while it is down", async () => {
  await effects(subscribe(live("alice", "key")));
  for (const status of [503, 400]) {
    const working = live("alice", "key");
    const call = (/** @type {string} */ method) => (method === "PUT" ? Promise.reject(new APIError(status, "advice")) : working.call());
    await assert.rejects(resumePush({ ...working, call }), /advice/);
    assert.equal(isSubscribed("alice"), status === 503);
  }
  assert.deepEqual(log.splice(0), ["subscribe", "subscribe", "unsubscribe"]);
});

test("C17: a subscription that is gone is replaced, or else reported as lost", async (t) => {
  await effects(subscribe(live("alice", "key")));
  t.mock.method(registration.pushManager, "getSubscription", async () => null);
  const failing = t.mock.method(registration.pushManager, "subscribe", () => Promise.reject(new Error("no service")));
  await assert.rejects(resumePush(live("alice", "key")), /no service/);
  assert.deepEqual([isSubscribed("alice"), isLost("alice"), isLost("bob")], [false, true, false]);
  failing.mock.restore();
  await effects(resumePush(live("alice", "key")));
  assert.deepEqual([isSubscribed("alice"), isLost("alice")], [true, false]);
});

test("the subscription of an application above the path prefix is left alone", async (t) => {
  t.mock.method(globals.navigator.serviceWorker, "getRegistration", async () => ({ ...registration, scope: "https://kith.test/" }));
  assert.deepEqual(await effects(subscribe(live("carol", "key"))), ["subscribe"]);
});

test("a click focuses the page, or opens it", async () => {
  const click = () => effects(new Promise((waitUntil) => handlers.notificationclick({ notification: { close: logged("close") }, waitUntil })));
  windows.push({ url: "https://kith.test/", focus: logged("focus another") });
  assert.deepEqual(await click(), ["close", `open ${scope}`]);
  windows.push({ url: `${scope}#panel`, focus: logged("focus") });
  assert.deepEqual(await click(), ["close", "focus"]);
});
