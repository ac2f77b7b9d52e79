// Fixes while the server cannot store an SOS.

import assert from "node:assert/strict";
import { test } from "node:test";
import { BERLIN, settle } from "./fakes.js";
import { follow, offline, online, sent } from "./queues.js";
import { testStorage } from "./storage.js";

/** @import { Frame, World } from "./queues.js" */

/** @param {Frame[]} frames */
const types = (frames) => frames.map(({ type }) => type);

/** @param {World} w @param {Frame} frame */
const defer = (w, { id }) => w.ws.say({ type: "error", id, code: "unavailable", message: "Later.", temporary: true });

/** @param {World} w @param {Frame} frame */
const accept = (w, { id }) => w.ws.say({ type: "ok", id, friends: 2 });

test("a waiting SOS holds back no fix", async () => {
  const w = await online();
  follow(w.client.sos(true));
  w.client.fix(BERLIN);
  const frames = sent(w);
  assert.deepEqual(types(frames), ["sos", "fix"]);
  defer(w, frames[0]);
  w.client.fix(BERLIN);
  assert.deepEqual(types(sent(w)), ["fix"]);
  await w.clock.pass(1000);
  assert.deepEqual(sent(w).map(({ key }) => key), [frames[0].key]);

  follow(w.client.sos(false));
  defer(w, sent(w)[0]);
  w.client.fix(BERLIN);
  assert.deepEqual(types(sent(w)), ["fix"]);
});

test("no fix overtakes a hide before or behind an SOS", async () => {
  for (const hideFirst of [false, true]) {
    const w = await online();
    const calls = [() => w.client.sos(true), () => w.client.share({ user: "carl", mode: "none" })];
    for (const call of hideFirst ? calls.reverse() : calls) follow(call());
    w.client.fix(BERLIN);
    defer(w, sent(w)[0]);
    await w.clock.pass(1000);
    const [retry, ...others] = sent(w);
    assert.deepEqual(others, []);
    accept(w, retry);
    assert.deepEqual(types(sent(w)), hideFirst ? ["sos", "fix"] : ["share"]);
  }
});

test("a fix follows a wider share, unless the SOS before that fails", async () => {
  for (const [answer, want] of /** @type {const} */ ([[accept, ["share", "fix"]], [defer, ["fix"]]])) {
    const w = await online();
    follow(w.client.sos(true));
    follow(w.client.share({ mode: "exact" }));
    w.client.fix(BERLIN);
    const [sos, ...others] = sent(w);
    assert.deepEqual(others, []);
    answer(w, sos);
    assert.deepEqual(types(sent(w)), want);
  }
});

test("a stored SOS holds back no fix, but another tab's hide does", async () => {
  const storage = testStorage();
  const other = await offline({ storage });
  follow(other.client.sos(true));
  other.client.fix(BERLIN);
  await other.client.close();
  const w = await offline({ storage });
  await w.welcome();
  const frames = sent(w);
  assert.deepEqual(types(frames), ["sos", "fix"]);

  defer(w, frames[0]);
  follow(other.client.share({ mode: "none" }));
  await settle();
  w.client.fix(BERLIN);
  await w.clock.pass(5000);
  assert.deepEqual(types(sent(w)), ["sos"]);
});

test("an SOS that waits at close() is called kept only if it is stored", async () => {
  for (const [storage, text] of [[null, /only in memory/], [testStorage(), /is kept, and will be sent/]]) {
    const w = await online({ storage });
    const refused = assert.rejects(w.client.sos(true), { waiting: true, message: text });
    await w.client.close();
    await refused;
  }
});
