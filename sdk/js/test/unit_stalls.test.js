// Storages that do not answer, and choices that another tab has stored.

import "fake-indexeddb/auto";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { indexedDBStorage, upload } from "../kith.js";
import { BERLIN, FakeClock, settle } from "./fakes.js";
import { alice, confirm, fixesIn, follow, jwt, offline, online, sent } from "./queues.js";
import { testStorage } from "./storage.js";

/** @import { TestContext } from "node:test" */
/** @import { UploadOptions, UploadResult } from "../kith.js" */
/** @import { Frame, World } from "./queues.js" */

const HIDE = { key: "k", message: { type: "share", mode: "none" }, made: 1, order: 1 };

/** @returns {Promise<never>} */
const never = () => new Promise(() => {});
const hanging = () => ({ load: never, save: never, loadChoices: never, saveChoices: never });

/** Gives a test the globals of a page, and returns its IndexedDB. While `hangs` is set, opening never answers. @param {TestContext} t */
function browser(t) {
  const [items, real] = [new Map(), new IDBFactory()];
  const localStorage = { getItem: (/** @type {string} */ key) => items.get(key) ?? null, setItem: items.set.bind(items), removeItem: items.delete.bind(items) };
  const indexedDB = { hangs: false, open: (/** @type {string} */ name, /** @type {number} */ version) => (indexedDB.hangs ? {} : real.open(name, version)) };
  for (const [name, value] of Object.entries({ document: {}, localStorage, indexedDB })) {
    const before = Object.getOwnPropertyDescriptor(globalThis, name);
    Object.defineProperty(globalThis, name, { value, configurable: true });
    t.after(() => (before ? Object.defineProperty(globalThis, name, before) : Reflect.deleteProperty(globalThis, name)));
  }
  return indexedDB;
}

/** Lets IndexedDB finish, which takes real turns, and then lets seconds pass. @param {{clock: FakeClock}} w */
async function pass({ clock }, seconds = 0) {
  for (let s = 0; s <= seconds; s++) {
    for (let i = 0; i < 100; i++) await settle();
    if (s < seconds) await clock.pass(1000);
  }
}

/** A connected client with the default storage, whose server pings rarely. @param {object} [options] */
async function tab(options) {
  const w = alice({ storage: undefined, stills: false, times: { ping: 3_600_000 }, ...options });
  await w.open();
  await pass(w);
  return w;
}

/** Confirms all requests, and returns the types of the frames. @param {World} w */
async function types(w) {
  await pass(w);
  const frames = await confirm(w);
  await pass(w);
  return [...frames, ...sent(w)].map(({ type }) => type);
}

/** Starts an upload to a server that accepts everything. @param {Partial<UploadOptions>} options @param {() => unknown} [onPost] */
function uploading(options, onPost) {
  const run = { clock: new FakeClock(), posts: /** @type {string[]} */ ([]), result: /** @type {UploadResult | undefined} */ (undefined) };
  /** @type {any} */
  const fetch = async (/** @type {string} */ url, /** @type {Frame} */ { body }) => {
    if (body) run.posts.push(url.replace(/.*\//, ""));
    if (body) await onPost?.();
    return { ok: true, json: async () => ({ now: run.clock.right }) };
  };
  upload({ url: "https://kith.test", token: () => jwt("alice"), device: "default", fixes: [BERLIN], clock: run.clock, fetch, ...options }).then((result) => (run.result = result), () => {});
  return run;
}

test("an SOS has a position although IndexedDB never answers, also after a reconnect", async (t) => {
  browser(t).hangs = true;
  const w = await tab();
  w.client.fix(BERLIN);
  follow(w.client.sos(true));
  await pass(w, 5);
  assert.deepEqual(await types(w), ["sos", "fix"]);
  assert.deepEqual(w.take("error").map(({ code, temporary }) => [code, temporary]), [["storage", true]]);
  await w.comeBack();
  assert.deepEqual(await types(w), ["fix"]);
});

test("an SOS or a hide does not wait for a database that another tab has locked", async (t) => {
  browser(t).hangs = true;
  const w = await tab();
  follow(w.client.sos(true));
  follow(w.client.share({ mode: "none" }));
  assert.deepEqual(await types(w), ["sos", "share"]);
});

test("an SOS waits one second for a listed choice in a locked database", async (t) => {
  const indexedDB = browser(t);
  await indexedDBStorage().saveChoices("alice", "default", { put: [HIDE], remove: [] });
  indexedDB.hangs = true;
  const w = await tab();
  follow(w.client.sos(true));
  assert.deepEqual(await types(w), []);
  await pass(w, 1);
  assert.deepEqual(await types(w), ["sos"]);
});

test("a stored hide holds fixes back while IndexedDB hangs, and is sent once it can be opened again", async (t) => {
  const indexedDB = browser(t);
  await indexedDBStorage().saveChoices("alice", "default", { put: [HIDE], remove: [] });
  indexedDB.hangs = true;
  const w = await tab();
  w.client.fix(BERLIN);
  await pass(w, 25);
  assert.deepEqual(sent(w), []);
  indexedDB.hangs = false;
  for (let s = 0; s < 60 && w.client.choices.length === 0; s++) await pass(w, 1);
  assert.deepEqual(await types(w), ["share", "fix"]);
});

test("another user's hide, or one that a worker has sent, does not hold fixes back", async (t) => {
  const indexedDB = browser(t);
  const storage = indexedDBStorage();
  for (const user of ["alice", "bob"]) await storage.saveChoices(user, "default", { put: [HIDE], remove: [] });
  const worker = t.mock.method(localStorage, "setItem", () => {});
  await storage.saveChoices("alice", "default", { put: [], remove: [HIDE.key] });
  worker.mock.restore();
  await storage.loadChoices("alice", "default");
  indexedDB.hangs = true;
  const w = await tab();
  w.client.fix(BERLIN);
  await pass(w, 5);
  assert.deepEqual(await types(w), ["fix"]);
});

test("a storage that cannot tell whether a choice waits holds fixes back until it is read", async () => {
  for (const [put, frames] of /** @type {const} */ ([[[HIDE], ["share", "fix"]], [[], ["fix"]]])) {
    const inner = testStorage();
    await inner.saveChoices("alice", "default", { put: [...put], remove: [] });
    let answer = () => {};
    const late = new Promise((resolve) => (answer = () => resolve(undefined)));
    const slow = await tab({ storage: { ...inner, loadChoices: (/** @type {string} */ user) => late.then(() => inner.loadChoices(user, "default")) } });
    slow.client.fix(BERLIN);
    await pass(slow, 60);
    assert.deepEqual(sent(slow), []);
    answer();
    await pass(slow, 2);
    assert.deepEqual(await types(slow), frames);
  }
});

test("an SOS is sent although a storage that cannot tell whether a choice waits never answers", async () => {
  const w = await tab({ storage: hanging() });
  follow(w.client.sos(true));
  await pass(w, 5);
  assert.deepEqual(await types(w), ["sos"]);
});

test("a storage that hangs later delays one fix only", async () => {
  const storage = testStorage();
  const w = await online({ storage });
  Object.assign(storage, hanging());
  w.client.fix(BERLIN);
  await w.clock.pass(1000);
  w.client.fix(BERLIN);
  assert.equal(fixesIn(sent(w)).length, 2);
});

test("an upload ends within its time limit, whichever method of the storage hangs", async () => {
  for (const [method, hang] of Object.entries(hanging())) {
    const run = uploading({ storage: { ...testStorage(), [method]: hang }, timeout_ms: 3000 });
    await run.clock.pass(3000);
    assert.equal(run.result?.error?.code, "storage", method);
  }
});

test("an upload sends its new fixes without a storage only if it knows that no choice waits", async (t) => {
  const unknown = uploading({ storage: hanging() });
  await unknown.clock.pass(20_000);
  assert.deepEqual([unknown.posts, unknown.result?.waiting.fixes, unknown.result?.error?.code], [[], 1, "storage"]);

  const indexedDB = browser(t);
  for (const [put, posts] of /** @type {const} */ ([[[], ["fixes"]], [[HIDE], []]])) {
    indexedDB.hangs = false;
    await indexedDBStorage().saveChoices("alice", "default", { put: [...put], remove: [] });
    indexedDB.hangs = true;
    const run = uploading({ timeout_ms: 3000 });
    await run.clock.pass(3000);
    assert.deepEqual([run.posts, run.result?.waiting.fixes, run.result?.error?.code], [posts, put.length, "storage"]);
  }
});

test("an upload sends an SOS although the storage hangs after the first read", async () => {
  const storage = testStorage();
  await storage.saveChoices("alice", "default", { put: [{ ...HIDE, message: { type: "sos", on: true } }], remove: [] });
  storage.save = () => Object.assign(storage, hanging()).save();
  const run = uploading({ storage });
  await run.clock.pass(20_000);
  assert.deepEqual([run.posts, run.result?.sent.fixes], [["choices", "fixes"], 1]);
});

test("a hide in a replaced tab goes before the connected tab's next fix", async (t) => {
  browser(t);
  for (const storage of [undefined, testStorage()]) {
    const [old, w] = [await tab({ storage }), await tab({ storage })];
    old.ws.hangUp(4003);
    follow(old.client.share({ mode: "none" }));
    await pass(old);
    w.client.fix(BERLIN);
    assert.deepEqual(await types(w), ["share", "fix"]);
  }
});

test("a choice in a replaced tab is sent although the connected tab has no fix", async (t) => {
  browser(t);
  /** @type {[object | undefined, (w: World) => void][]} */
  const cases = [[undefined, (w) => w.page.happen("storage")], [testStorage(), (w) => w.ws.say({ type: "ping" })]];
  for (const [storage, wake] of cases) {
    const [old, w] = [await tab({ storage }), await tab({ storage })];
    old.ws.hangUp(4003);
    follow(old.client.sos(true));
    await pass(old);
    wake(w);
    assert.deepEqual((await types(w)).filter((type) => type !== "pong"), ["sos"]);
  }
});

test("a hide that is stored during an upload goes before its next request", async () => {
  const storage = testStorage();
  const w = await offline({ storage });
  const hide = () => run.posts.length === 1 && (follow(w.client.share({ mode: "none" })), settle());
  const run = uploading({ storage, fixes: Array(1001).fill(BERLIN) }, hide);
  await pass(run);
  assert.deepEqual(run.posts, ["fixes", "choices", "fixes"]);
});

test("IndexedDB flushes a choice to disk", async (t) => {
  const transaction = t.mock.method(IDBDatabase.prototype, "transaction");
  await indexedDBStorage("kith", new IDBFactory()).saveChoices("alice", "default", { put: [HIDE], remove: [] });
  assert.deepEqual(transaction.mock.calls.at(-1)?.arguments[2], { durability: "strict" });
});

test("the README's recipe makes Background Sync retry until a hide is sent", async () => {
  const blocks = readFileSync(new URL("../README.md", import.meta.url), "utf8").split("```");
  const recipe = blocks.find((block) => block.includes('addEventListener("sync"'));
  assert.ok(recipe, "the README has a recipe");
  const [storage, clock] = [testStorage(), new FakeClock()];
  await storage.saveChoices("alice", "phone", { put: [HIDE], remove: [] });
  const seen = { online: false, notices: 0, onSync: (/** @type {object} */ event) => void event };
  /** @type {any} */
  const fetch = async () => (seen.online ? Response.json({ now: clock.right }) : Promise.reject(new TypeError("offline")));
  const worker = { addEventListener: (/** @type {string} */ _, /** @type {any} */ fn) => (seen.onSync = fn), registration: { showNotification: () => seen.notices++ } };
  const send = (/** @type {UploadOptions} */ options) => upload({ ...options, storage, clock, fetch });
  new Function("self", "upload", "url", "token", "user", recipe.replace(/^js\n/, ""))(worker, send, "https://kith.test", () => jwt("alice"), "alice");
  const sync = (lastChance = false) => new Promise((waitUntil) => seen.onSync({ tag: "kith", lastChance, waitUntil })).then(() => "done", () => "retry");
  assert.deepEqual([await sync(), seen.notices, await sync(true), seen.notices], ["retry", 0, "retry", 1]);
  seen.online = true;
  assert.deepEqual([await sync(), await storage.loadChoices("alice", "phone")], ["done", []]);
});
