// Protective choices, and the times that calls and fixes carry.

import assert from "node:assert/strict";
import { test } from "node:test";
import { BERLIN, settle } from "./fakes.js";
import { alice, confirm, fixesIn, follow, offline, online, outcomes, sent } from "./queues.js";
import { testStorage } from "./storage.js";

/** @import { Frame, World } from "./queues.js" */

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

/** @param {Frame[]} frames */
const names = (frames) => frames.map(({ type, op, mode }) => op ?? mode ?? type);

/** Lets time pass while the server answers probes and fixes, and returns the other frames. @param {World} w @param {number} ms */
async function rest(w, ms) {
  const frames = [];
  for (let left = ms; left > 0; left -= 10_000) {
    await w.clock.pass(10_000);
    for (const frame of sent(w)) if (frames.push(frame) && frame.seq) w.ws.say({ type: "ack", seq: frame.seq });
    w.ws.say({ type: "ok" });
  }
  return frames;
}

test("C1: a hide whose call has failed is confirmed before any fix or still is sent", async () => {
  const w = await offline();
  const events = outcomes(w);
  const hide = follow(w.client.share({ mode: "none" }));
  w.client.fix(BERLIN);
  await w.clock.pass(23_000);
  await w.welcome();
  w.client.still();
  const frames = sent(w);
  assert.deepEqual(frames, [{ type: "share", mode: "none", key: frames[0].key, age_ms: 23_000, id: frames[0].id }]);
  assert.deepEqual(hide, { code: "not_connected", waiting: true });
  assert.deepEqual(w.client.choices, [{ key: frames[0].key, message: { type: "share", mode: "none" }, made: w.clock.now() - 23_000 }]);
  w.ws.say({ type: "ok", id: frames[0].id });
  assert.deepEqual([names(sent(w)), events, w.client.choices], [["fix", "still"], ["confirmed"], []]);
});

test("C1: choices survive the process, in order and with their keys, also if the clock was set back", async () => {
  const storage = testStorage();
  const first = alice({ storage });
  follow(first.client.share({ mode: "none" })); // before start()
  first.client.start();
  follow(first.client.friend("block", "bob"));
  first.client.fix(BERLIN);
  await settle();
  const w = alice({ storage });
  w.clock.set(-HOUR);
  w.client.start();
  follow(w.client.leaveStrangers());
  follow(w.client.share({ mode: "exact" }));
  await w.welcome();
  const frames = await confirm(w);
  assert.deepEqual(names(frames), ["none", "block", "strangers", "exact", "fix"]);
  assert.deepEqual(frames.slice(0, 2).map(({ key }) => key), first.client.choices.map(({ key }) => key));
  assert.deepEqual(await storage.loadChoices("alice", "default"), []);
});

test("C2: an SOS on a dead socket is sent again on the next, with its key and its age", async () => {
  const w = await online();
  const sos = follow(w.client.sendSOS());
  const [first] = sent(w);
  await w.clock.pass(10_250);
  assert.equal(w.WebSocket.made.length, 2);
  assert.deepEqual(sos, { code: "timeout", waiting: true });
  const again = follow(w.client.sos(true));
  await w.welcome();
  const frames = await confirm(w);
  assert.deepEqual(frames, [{ type: "sos", on: true, key: first.key, age_ms: 10_250, awaited: true, id: frames[0].id }]);
  assert.deepEqual([first.age_ms, again], [undefined, { code: "ok", value: 2 }]);
});

test("a waiting SOS is cancelled, also one that is still in the storage", async () => {
  const storage = testStorage();
  const first = await offline({ storage });
  const sos = follow(first.client.sos(true));
  follow(first.client.sos(false));
  await settle();
  assert.deepEqual([sos.code, first.client.choices], ["cancelled", []]);
  follow(first.client.sos(true));
  await settle();

  const w = alice({ storage });
  const events = outcomes(w);
  w.client.start();
  follow(w.client.sos(false));
  await w.welcome();
  assert.deepEqual([(await confirm(w)).map(({ on }) => on), events], [[false], ["cancelled"]]);
});

test("an SOS joins a stored one that has not been read yet", async () => {
  const storage = testStorage();
  const first = await offline({ storage });
  follow(first.client.sos(true));
  await settle();
  const w = alice({ storage });
  w.client.start();
  const sos = follow(w.client.sos(true));
  await w.welcome();
  assert.deepEqual([(await confirm(w)).map(({ key }) => key), sos.code], [[first.client.choices[0].key], "ok"]);
});

test("a temporary error is retried with backoff, and a final one ends the choice with an event", async () => {
  const w = await online();
  const events = outcomes(w);
  const block = follow(w.client.friend("block", "bob"));
  w.client.fix(BERLIN);
  for (const ms of [1000, 2000, 4000, 8000, 10_000, 10_000]) {
    const [frame, ...others] = sent(w);
    w.ws.say({ type: "error", id: frame.id, code: "unavailable", message: "Later.", temporary: true });
    await w.clock.pass(ms - 1);
    assert.deepEqual([others, sent(w)], [[], []]);
    await w.clock.pass(1);
  }
  assert.deepEqual(block, { code: "unavailable", waiting: true });
  w.ws.say({ type: "error", id: sent(w)[0].id, code: "conflict", message: "No.", temporary: false });
  assert.deepEqual([events, names(sent(w))], [["conflict"], ["fix", "still"]]);
});

test("only the same choice or a longer hide replaces the last one, unless that is in flight", async () => {
  const until = alice().clock.now() + HOUR;
  /** @type {[Frame, Frame, number][]} */
  const cases = [
    [{ mode: "area" }, { mode: "area" }, 1],
    [{ mode: "none", until }, { mode: "none" }, 1],
    [{ mode: "none", until, then: "area" }, { mode: "none" }, 2],
    [{ mode: "none" }, { mode: "none", until }, 2],
    [{ mode: "none" }, { mode: "none", user: "bob" }, 2],
    [{ mode: "area" }, { mode: "none" }, 2],
  ];
  for (const [earlier, later, n] of cases) {
    const w = await offline();
    const calls = [earlier, later].map((share) => follow(w.client.share({ mode: share.mode, ...share })));
    await w.welcome();
    const frames = await confirm(w);
    assert.deepEqual([frames.length, frames.at(-1)?.until, calls.map(({ code }) => code)], [n, later.until, ["ok", "ok"]]);
  }
  const w = await online();
  for (let i = 0; i < 2; i++) follow(w.client.share({ mode: "none" }));
  assert.equal((await confirm(w)).length, 2);
});

test("a full outbox admits only an SOS, and what can never be sent is not added", async () => {
  const w = await offline();
  await assert.rejects(w.client.share({ mode: "none", until: w.clock.now() - 1 }), { code: "bad_time" });
  await assert.rejects(w.client.friend("block", "b".repeat(70_000)), { code: "bad_field" });
  await assert.rejects(w.client.room("leave", { room: 1n }), TypeError);
  for (let i = 0; i < 64; i++) follow(w.client.friend("block", `user${i}`));
  const calls = [follow(w.client.leaveStrangers()), follow(w.client.sos(true))];
  await settle();
  assert.deepEqual([calls, w.client.choices.length], [[{ code: "too_many", waiting: undefined }, { code: "pending" }], 65]);
});

test("an ordinary request that times out behind a choice is never sent", async () => {
  const w = await offline();
  const calls = [follow(w.client.share({ mode: "none" })), follow(w.client.share({ mode: "exact" }))];
  await w.clock.pass(21_000);
  await w.welcome();
  assert.deepEqual([names(await confirm(w)), calls.map(({ waiting }) => waiting)], [["none"], [true, undefined]]);
});

test("a room with a waiting leave is joined again only if that is refused", async () => {
  for (const confirmed of [true, false]) {
    const w = await online();
    w.ws.say({ type: "room", event: "state", room: "r", v: 1, n: 0, peers: [], messages: [] });
    follow(w.client.room("leave", { room: "r" }));
    await w.comeBack();
    const [leave, ...others] = sent(w);
    assert.deepEqual([leave.op, others, w.client.rooms.size], ["leave", [], 1]);
    w.ws.say(confirmed ? { type: "ok", id: leave.id } : { type: "error", id: leave.id, code: "conflict", message: "No." });
    assert.deepEqual([sent(w).map(({ op, key, rooms }) => [op, key, rooms]), w.client.rooms.size], confirmed ? [[], 0] : [[["join", undefined, true]], 1]);
  }
});

test("every frame but the one with the newest fix has more", async () => {
  const w = alice();
  for (let i = 0; i < 2001; i++) w.client.fix({ lat: 1, lng: 2 });
  await w.open({ config: { max_frame_bytes: 1 << 20 } });
  assert.deepEqual(sent(w).map(({ more }) => more), [true, true, undefined]);
});

test("C7: a fix of three hours ago keeps its age, and no still vouches for it", async () => {
  for (const early of [true, false]) {
    const w = early ? await offline() : await online();
    const ts = w.clock.now() - 3 * HOUR;
    w.client.fix({ ...BERLIN, ts });
    if (early) await w.welcome();
    assert.deepEqual((await rest(w, 5 * MINUTE)).map((frame) => [frame.type, frame.ts]), [["fix", ts]]);
    w.client.still();
    assert.deepEqual(sent(w), [{ type: "still", ...BERLIN, ts }], "the application vouches for it");
  }
});

test("C7: a resting phone returns after an outage without a new fix, until an hour after its last", async () => {
  for (const session of [1, 2]) {
    const w = await online({ page: null });
    const ts = w.clock.now() - 20 * MINUTE;
    w.client.fix({ ...BERLIN, ts, acc: 9 });
    await rest(w, 2 * MINUTE);
    w.clock.freeze(15 * MINUTE);
    await w.comeBack({ session });
    const further = session === 1 ? 1 : 2; // a new session gets the first at once
    assert.deepEqual(await rest(w, MINUTE), [{ type: "still", ...BERLIN, ts, acc: 9 }, ...Array(further).fill({ type: "still" })]);
    await rest(w, 23 * MINUTE);
    assert.deepEqual(await rest(w, 10 * MINUTE), []);
  }
});

test("C8: satellite time is left alone and device time is corrected, before and after connecting", async () => {
  for (const off of [11 * MINUTE, HOUR, -HOUR]) {
    for (const satellite of [true, false]) {
      const w = alice({ page: null });
      w.clock.set(off);
      const want = /** @type {number[]} */ ([]);
      const report = (/** @type {number} */ age) => {
        want.push(w.clock.right - age);
        w.client.fix({ ...BERLIN, ts: (satellite ? w.clock.right : w.clock.now()) - age });
      };
      report(1000);
      await w.clock.pass(5 * MINUTE);
      await w.open();
      const frames = await rest(w, MINUTE);
      assert.ok(frames.some(({ type }) => type === "still"));
      report(2000);
      report(3 * HOUR);
      assert.deepEqual(fixesIn([...frames, ...sent(w)]).map(({ ts }) => ts), want, `${off} ${satellite}`);
    }
  }
});

test("C8: until is converted to the server's clock, unless the server gave it", async () => {
  const w = alice();
  w.clock.set(HOUR);
  w.client.start();
  follow(w.client.share({ mode: "none", until: w.clock.now() + 1000 })); // expires while it waits
  const began = w.clock.right;
  await w.clock.pass(3000);
  const given = began + 7 * MINUTE;
  await w.welcome({ share: { mode: "area", until: given } });
  follow(w.client.room("invite", { room: "r", until: w.clock.now() + MINUTE }));
  follow(w.client.share({ mode: "area", until: given }));
  assert.deepEqual((await confirm(w)).map(({ until }) => until), [began + 1000, w.clock.right + MINUTE, given]);
  assert.equal(w.client.serverTime(), w.clock.right);
});

test("C8: after the clock was set, a waiting choice has the more protective times", async () => {
  for (const set of [HOUR, -HOUR]) {
    const w = await online();
    const until = w.clock.now() + 2 * HOUR;
    follow(w.client.share({ mode: "none", until }));
    follow(w.client.share({ mode: "area", until }));
    w.clock.set(set);
    await w.comeBack();
    const [none, area] = await confirm(w);
    assert.deepEqual([none.until, area.until, none.age_ms], [until + Math.max(-set, 0), until + Math.min(-set, 0), set > 0 ? 250 : 0]);
  }
});

test("the end of a link is stored once, however often the application starts and repeats it", async () => {
  const storage = testStorage();
  for (let starts = 0; starts < 3; starts++) {
    const w = alice({ storage });
    w.client.start();
    for (const id of ["a", "b"]) follow(w.client.endLink(id));
    await w.clock.pass(1000);
    assert.deepEqual(w.client.choices.map(({ message }) => message.link), ["a", "b"]);
    await w.client.close();
  }
});

test("if the node lacks the message for a link, only an id goes into the path of the route", async () => {
  /** @type {string[]} */
  const urls = [];
  const w = await online({ fetch: async (/** @type {string} */ url) => (urls.push(url), { ok: true }) });
  for (const [link, code] of [["..", "not_found"], ["0a", "ok"]]) {
    const call = follow(w.client.endLink(link));
    w.ws.say({ type: "error", code: "unknown_type", id: sent(w)[0].id });
    await w.clock.pass(1);
    assert.equal(call.code, code);
  }
  assert.deepEqual(urls, ["http://kith.test/v1/me/links/0a"]);
});
