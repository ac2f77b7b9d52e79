import assert from "node:assert/strict";
import { test } from "node:test";
import { BERLIN, fakeClient, settle } from "./fakes.js";

test("an expired token is retried with backoff, and the function is told", async () => {
  /** @type {unknown[]} */
  const asked = [];
  const w = fakeClient({ token: (/** @type {unknown} */ why) => (asked.push(why) < 6 ? "expired" : "fresh") });
  await w.open();
  w.ws.hangUp(4002);
  await w.clock.pass(7750);
  await w.welcome();
  assert.deepEqual(asked, [undefined, ...Array(5).fill({ refused: true })]);
  assert.equal(w.ws.sent[0].token, "fresh");
  assert.equal(w.client.state, "open");
});

test("a fix starts a reconnect whose timer was paused", async () => {
  const w = fakeClient();
  await w.open();
  w.ws.hangUp(1006);
  w.client.fix(BERLIN);
  await settle();
  assert.equal(w.WebSocket.made.length, 1, "it is not due yet");
  w.clock.freeze(1000);
  w.client.fix(BERLIN);
  await settle();
  assert.equal(w.WebSocket.made.length, 2);
  await w.clock.pass(1000);
  assert.equal(w.WebSocket.made.length, 2);
});

// That of React Native is read-only, or throws in its getters, depending on the version.
test("it needs no URL class, and keeps a path prefix", async (t) => {
  const { URL, URLSearchParams } = globalThis;
  t.after(() => Object.assign(globalThis, { URL, URLSearchParams }));
  Object.assign(globalThis, { URL: undefined, URLSearchParams: undefined });
  for (const [url, socket, places] of [
    ["https://kith.test", "wss://kith.test/v1/ws", "https://kith.test/v1/me/places"],
    ["HTTPS://kith.test/kith/#x", "wss://kith.test/kith/v1/ws", "https://kith.test/kith/v1/me/places"],
    ["ws://kith.test:81/v1/ws?shard=2", "ws://kith.test:81/v1/ws?shard=2", "http://kith.test:81/v1/me/places"],
  ]) {
    const w = fakeClient({ url, fetch: async (/** @type {string} */ address) => ({ ok: true, json: () => address }) });
    await w.open();
    assert.equal(w.ws.url, socket);
    assert.equal(await w.client.places(), places);
  }
});
