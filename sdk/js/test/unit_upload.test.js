// The background upload, alone and beside a client.

import assert from "node:assert/strict";
import { test } from "node:test";
import * as kith from "../kith.js";
import { BERLIN, FakeClock, settle } from "./fakes.js";
import { alice, confirm, fixesIn, follow, jwt, noToken, offline, online, sent } from "./queues.js";
import { testStorage } from "./storage.js";

/** @import { Frame } from "./queues.js" */

/**
 * An HTTP server, and a function that uploads to it.
 * @param {kith.FixStorage} storage
 * @param {FakeClock} clock
 * @param {(path: string, body: Frame, token: string) => Frame | number | undefined} [answer] A body, or a status.
 */
function server(storage, clock, answer = () => undefined) {
  /** @type {Frame[]} */
  const posts = [];
  /** @type {any} */
  const fetch = async (/** @type {string} */ url, /** @type {Frame} */ { body, headers }) => {
    const path = url.replace("https://kith.test/v1/", "");
    const given = answer(path, body && JSON.parse(body), headers.Authorization);
    if (typeof given === "number") return { ok: false, status: given, json: async () => ({ code: `status ${given}` }) };
    if (body) posts.push({ type: path, ...JSON.parse(body) });
    return { ok: true, json: async () => given ?? (path === "time" ? { now: clock.right } : {}) };
  };
  /** @param {Partial<kith.UploadOptions>} [more] */
  const upload = (more) => kith.upload({ url: "https://kith.test", token: () => jwt("alice"), device: "default", storage, clock, fetch, ...more });
  return { posts, upload };
}

/** @param {number} n */
const some = (n) => Array.from({ length: n }, (_, i) => ({ lat: 1 + i / 1e4, lng: 2 }));

/** @param {Frame[]} frames */
const history = (frames) => [...new Set(fixesIn(frames).map(({ seq, ts, lat }) => `${lat} ${seq} ${ts}`))];

test("an upload sends the choices in order, then the fixes in requests of 1,000", async () => {
  const storage = testStorage();
  const w = await offline({ storage });
  follow(w.client.share({ mode: "area" }));
  follow(w.client.sos(true));
  w.client.fix(BERLIN);
  await w.clock.pass(7000);
  const { posts, upload } = server(storage, w.clock, (path, body) => {
    if (path === "me/choices") return body.choice.on ? { friends: 2, reachable: 1 } : { refused: { code: "conflict", message: "No." } };
    return body?.more ? { refused: [{ index: 3 }] } : undefined;
  });
  const { sent, refused, waiting, error } = await upload({ fixes: some(1000) });
  assert.deepEqual(posts.map(({ choice, fixes, more }) => (choice ? [choice.type, choice.age_ms] : [fixes.length, more])), [["share", 7000], ["sos", 7000], [1000, true], [1, undefined]]);
  assert.deepEqual([sent.choices[0].answer, sent.fixes, refused.choices[0].error?.code, refused.fixes], [{ friends: 2, reachable: 1 }, 1000, "conflict", 1]);
  assert.deepEqual([waiting, error, posts[3].fixes[0].lat], [{ choices: [], fixes: 0 }, undefined, some(1000)[999].lat]);
  assert.deepEqual([(await storage.load("alice", "default")).fixes, await storage.loadChoices("alice", "default")], [[], []]);
});

test("no fix is uploaded while a choice has no answer", async () => {
  for (const status of [401, 404, 503]) {
    const storage = testStorage();
    const w = await offline({ storage });
    follow(w.client.share({ mode: "none" }));
    await settle();
    const { posts, upload } = server(storage, w.clock, (path) => (path === "me/choices" ? status : undefined));
    const { waiting, error } = await upload({ fixes: some(2) });
    assert.deepEqual([posts, waiting, error?.code], [[], { choices: w.client.choices, fixes: 2 }, `status ${status}`]);
  }
});

test("an SOS that cannot be stored holds back no upload, but a hide behind it does", async () => {
  for (const hides of [false, true]) {
    const storage = testStorage();
    const w = await offline({ storage });
    follow(w.client.sos(true));
    if (hides) follow(w.client.share({ mode: "none" }));
    await settle();
    const { upload } = server(storage, w.clock, (path) => (path === "me/choices" ? 503 : undefined));
    const { waiting, error } = await upload({ fixes: some(2) });
    assert.deepEqual([waiting, error?.code], [{ choices: w.client.choices, fixes: hides ? 2 : 0 }, "status 503"]);
  }
});

test("an upload repeats an SOS once the server has stored the fixes", async () => {
  const storage = testStorage();
  const w = await offline({ storage });
  follow(w.client.sos(true));
  await settle();
  const { posts, upload } = server(storage, w.clock, (path) => (path === "me/choices" && posts.length === 0 ? 503 : undefined));
  const { waiting, error } = await upload({ fixes: some(2) });
  assert.deepEqual([posts.map(({ type }) => type), waiting, error], [["fixes", "me/choices"], { choices: [], fixes: 0 }, undefined]);
});

test("an upload that has passed an SOS stops at a new hide", async () => {
  const storage = testStorage();
  const w = await offline({ storage });
  follow(w.client.sos(true));
  await settle();
  const { upload } = server(storage, w.clock, (path) => {
    if (path === "fixes") follow(w.client.share({ mode: "none" }));
    return path === "me/choices" ? 503 : undefined;
  });
  const { waiting } = await upload({ fixes: some(1001) });
  assert.deepEqual([waiting.choices.length, waiting.fixes], [2, 1]);
});

test("an upload renews a refused token, but takes no other user's", async () => {
  for (const [user, n] of /** @type {const} */ ([["alice", 1], ["bob", 0]])) {
    const { upload } = server(testStorage(), new FakeClock(), (_, __, token) => (token?.endsWith("old") ? 401 : undefined));
    const { sent } = await upload({ fixes: some(1), token: (why) => (why ? jwt(user) : `${jwt("alice")}old`) });
    assert.equal(sent.fixes, n);
  }
});

test("an upload ends at its time limit, and refuses a storage of 0.5", async () => {
  const [clock, storage] = [new FakeClock(), testStorage()];
  const { upload } = server(storage, clock);
  const result = upload({ fixes: some(3), timeout_ms: 4000, fetch: () => new Promise(() => {}) });
  await clock.pass(4000);
  assert.equal((await result).waiting.fixes, 3);
  await assert.rejects(upload({ storage: { load: storage.load, save: storage.save } }), { name: "TypeError", message: /loadChoices/ });
});

test("C9: a client and an upload overwrite nothing of each other, and the client picks up what is left", async () => {
  const storage = testStorage();
  const w = await online({ storage });
  const { upload } = server(storage, w.clock, () => 503);
  for (const token of [() => jwt("alice"), noToken]) {
    const result = upload({ fixes: some(5), token });
    for (let i = 0; i < 5; i++) w.client.fix(BERLIN);
    assert.ok((await result).error);
    await settle();
    w.clock.freeze(10_000);
  }
  assert.deepEqual([w.client.state, w.WebSocket.made.length], ["open", 1]);
  await w.comeBack();
  const frames = sent(w);
  assert.equal(history(frames).length, 20);
  w.ws.say({ type: "ack", seq: fixesIn(frames).at(-1)?.seq });
  await settle();
  assert.deepEqual((await storage.load("alice", "default")).fixes, []);
});

test("C9: a fix has one ts and seq, whichever side sends it, even if they measure the clock differently", async () => {
  for (const acknowledged of [true, false]) {
    const storage = testStorage();
    const w = alice({ storage });
    w.clock.set(3_600_000);
    w.client.start();
    w.client.fix(BERLIN);
    await settle();
    /** @type {Frame[]} */
    const received = [];
    const { upload } = server(storage, w.clock, (path, body) => (path === "time" ? { now: w.clock.right - 2000 } : received.push(body) && (acknowledged ? {} : 503)));
    await upload();
    await w.welcome();
    assert.equal(history([...received, ...sent(w)]).length, 1);
  }
});

test("C9: a fix that an upload has sent is not repeated under a new seq", async () => {
  const storage = testStorage();
  const w = await online({ storage });
  const seq = w.client.fix(BERLIN);
  w.ws.say({ type: "error", seq, code: "too_many", message: "Slower.", temporary: true });
  await settle();
  const { posts, upload } = server(storage, w.clock);
  await upload();
  await w.clock.pass(2000);
  assert.deepEqual([history([...posts, ...sent(w)]).length, w.client.pending], [1, 0]);
});

test("C9: a client that reconnects sends another tab's hide before its fixes", async () => {
  const storage = testStorage();
  const [w, other] = [await online({ storage }), await offline({ storage })];
  follow(other.client.share({ mode: "none" }));
  other.client.fix(BERLIN);
  await w.comeBack();
  assert.deepEqual((await confirm(w)).map(({ type }) => type), ["share", "fix"]);
});
