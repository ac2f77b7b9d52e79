// Requests made after start(), while there is no connection.

import assert from "node:assert/strict";
import { test } from "node:test";
import { BERLIN, fakeClient, settle } from "./fakes.js";
import { confirm } from "./queues.js";

/** @typedef {import("../kith.js").KithClient} Client */

/** @type {Record<string, (client: Client) => Promise<unknown>>} */
const CALLS = {
  meetStrangers: (client) => client.meetStrangers(),
  leaveStrangers: (client) => client.leaveStrangers(),
  stranger: (client) => client.stranger("block", "s~a"),
  friend: (client) => client.friend("request", "bob"),
  share: (client) => client.share({ mode: "none" }),
  room: (client) => client.room("create"),
  sos: (client) => client.sos(true),
};

/**
 * The frames that were sent on the current socket.
 * @param {ReturnType<typeof fakeClient>} w
 * @returns {Record<string, string>[]}
 */
const sent = (w) => w.ws.sent;

/** @param {ReturnType<typeof fakeClient>} w */
const requests = (w) => sent(w).filter((frame) => frame.id !== undefined);

/**
 * The error code of a promise, "ok", or "pending" if it has not settled.
 * @param {Promise<unknown>} promise
 */
const outcome = (promise) => Promise.race([promise.then(() => "ok", (error) => error.code), settle().then(() => "pending")]);

for (const [name, call] of Object.entries(CALLS)) {
  test(`${name}() right after start() waits for the connection`, async () => {
    const w = fakeClient();
    w.client.start();
    const asked = call(w.client);
    assert.equal(await outcome(asked), "pending");
    await w.welcome();
    assert.equal(w.ws.sent[0].type, "connect");
    assert.equal(requests(w).length, 1);
    w.ws.say({ type: "ok", id: requests(w)[0].id });
    assert.equal(await outcome(asked), "ok");
  });
}

test("setCard() and refresh() right after start() wait for the connection", async () => {
  /** @type {string[]} */
  const methods = [];
  const me = { share: { mode: "exact" }, friends: [{ user: "bob", share: { mode: "exact" } }], requests: [], asked: [], blocked: [] };
  /** @type {(url: URL, init: {method?: string}) => Promise<object>} */
  const fetch = async (_, { method = "GET" }) => (methods.push(method), { ok: true, json: async () => me });
  const w = fakeClient({ fetch, people: true });
  w.client.start();
  const [set, read] = [w.client.setCard({ name: "A" }), w.client.refresh()];
  assert.deepEqual([await outcome(set), await outcome(read), methods], ["pending", "pending", []]);
  await w.welcome();
  await Promise.all([set, read]);
  assert.ok(methods.includes("PUT"));
  assert.ok(w.client.me.friends?.has("bob"));
});

test("queued requests go out in order: after rooms are rejoined, before newer requests and fixes", async () => {
  const w = fakeClient();
  await w.open();
  w.ws.say({ type: "room", event: "state", room: "r", v: 1, n: 0, peers: [], messages: [] });
  w.ws.hangUp(1006);
  w.client.fix(BERLIN);
  void outcome(w.client.share({ mode: "none" }));
  void outcome(w.client.room("send", { room: "r", text: "hi" }));
  w.client.on("state", ({ state }) => state === "open" && outcome(w.client.share({ mode: "area" })));
  await w.clock.pass(500);
  await w.welcome();
  assert.deepEqual((await confirm(w)).map(({ type, op, mode }) => op ?? mode ?? type), ["join", "none", "send", "area", "fix"]);
});

test("a fix reported by a handler of the connection does not overtake a queued request to hide", async () => {
  const w = fakeClient();
  await w.open();
  w.ws.hangUp(1006);
  void outcome(w.client.share({ mode: "none" }));
  w.client.on("connected", () => w.client.fix(BERLIN));
  await w.clock.pass(500);
  await w.welcome();
  assert.deepEqual(sent(w).map(({ type }) => type), ["connect", "share"]);
});

test("a queued request survives a failed attempt, and a sent one is not repeated", async () => {
  const w = fakeClient();
  w.client.start();
  const asked = w.client.meetStrangers();
  assert.equal(await outcome(asked), "pending");
  await w.comeBack();
  assert.equal(requests(w).length, 1);
  await w.comeBack();
  assert.equal(await outcome(asked), "not_connected");
  assert.deepEqual(requests(w), []);
});

test("the queue is bounded in size and time, and a rejected request is never sent", async () => {
  const w = fakeClient();
  w.client.start();
  const many = Array.from({ length: 64 }, () => w.client.meetStrangers());
  const codes = Promise.all(many.map((asked) => asked.catch((error) => error.code)));
  assert.equal(await outcome(w.client.meetStrangers()), "too_many");
  await w.clock.pass(19_999);
  assert.equal(await outcome(many[0]), "pending");
  await w.clock.pass(1);
  assert.deepEqual([...new Set(await codes)], ["not_connected"]);
  await w.clock.pass(500);
  await w.welcome();
  assert.equal(w.client.state, "open");
  assert.deepEqual(requests(w), []);
});

test("the time for the response starts when the request is sent", async () => {
  const w = fakeClient();
  w.client.start();
  const asked = w.client.meetStrangers();
  void outcome(asked);
  await w.clock.pass(19_000);
  await w.welcome();
  await w.clock.pass(9_999);
  assert.equal(await outcome(asked), "pending");
  await w.clock.pass(1);
  assert.equal(await outcome(asked), "timeout");
});

/** @type {Record<string, (w: ReturnType<typeof fakeClient>) => unknown>} */
const ENDS = { "close()": (w) => w.client.close(), "a fatal close code": (w) => w.ws.hangUp(4001) };

for (const [name, end] of Object.entries(ENDS)) {
  test(`${name} rejects queued and later requests`, async () => {
    const w = fakeClient();
    w.client.start();
    const asked = w.client.meetStrangers();
    assert.equal(await outcome(asked), "pending");
    await end(w);
    assert.equal(await outcome(asked), "not_connected");
    assert.equal(await outcome(w.client.meetStrangers()), "not_connected");
    assert.equal(w.clock.waiting, 0, "no timer is left");
    await w.open();
    assert.deepEqual(requests(w), []);
  });
}

test("a queued request that cannot be encoded fails alone", async () => {
  const w = fakeClient();
  w.client.start();
  const refused = assert.rejects(w.client.room("send", { data: 1n }), TypeError);
  void outcome(w.client.meetStrangers());
  await w.welcome();
  await refused;
  assert.deepEqual([w.client.state, requests(w).map(({ type }) => type)], ["open", ["strangers"]]);
});
