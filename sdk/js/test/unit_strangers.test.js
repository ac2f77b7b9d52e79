import assert from "node:assert/strict";
import { test } from "node:test";

import { Strangers } from "../strangers.js";
import { settle } from "./fakes.js";
import { confirm, follow, offline, online } from "./queues.js";

const frame = (more) => ({ full: false, near: [], gone: [], min_people: 3, next: 1, until: 2, ...more });
const one = (id, bucket, name) => ({ id, bucket, name, seen: "10m" });

test("strangers are the nearest first, and change by what a message says", () => {
  const told = [];
  const strangers = new Strangers((now) => told.push(now));
  strangers.apply(frame({ full: true, near: [one("s~b", "1-2"), one("s~c", "<1"), one("s~a", "1-2")] }));
  assert.deepEqual(strangers.now.near.map((s) => s.id), ["s~c", "s~a", "s~b"]);
  const before = strangers.now;
  strangers.apply(frame({ near: [one("s~b", "<1", "Kim")], gone: ["s~c", "s~unknown"] }));
  assert.deepEqual(strangers.now.near.map((s) => [s.id, s.name]), [["s~b", "Kim"], ["s~a", undefined]]);
  assert.equal(before.near.length, 3, "a snapshot stays as it was");
  assert.ok(strangers.now.on);
  strangers.apply({ full: true, near: [], gone: [], min_people: 3 });
  assert.deepEqual([strangers.now.on, strangers.now.near.length], [false, 0]);
  assert.equal(told.length, 3);
});

test("a new connection begins without strangers", () => {
  const strangers = new Strangers(() => {});
  strangers.apply(frame({ full: true, near: [one("s~a", "<1")] }));
  strangers.forget();
  assert.deepEqual([strangers.now.on, strangers.now.near.length], [false, 0]);
});

test("an opt-in with a pool follows a waiting opt-out on the socket", async () => {
  const w = await offline();
  follow(w.client.leaveStrangers());
  const met = follow(w.client.meetStrangers({ pool: "fair", linger: true, card: { text: "Hi" } }));
  await w.welcome();
  const sent = [...(await confirm(w)), ...(await confirm(w))];
  assert.deepEqual(sent.map(({ on, pool, linger, card }) => [on, pool, linger, card]), [[false, undefined, undefined, undefined], [true, "fair", true, { text: "Hi" }]]);
  assert.equal(met.code, "ok");
});

test("a reply is repeated with its key after a lost response or a server error, but not after a refusal", async () => {
  const lost = () => Promise.reject(new TypeError("fetch failed"));
  const problem = (status, code) => async () => ({ ok: false, status, json: async () => ({ code }) });
  const stored = async () => ({ ok: true });
  for (const [answers, code] of [[[lost, problem(503, "unavailable"), stored], "ok"], [[problem(429, "too_many")], "too_many"], [Array(3).fill(problem(503, "unavailable")), "unavailable"]]) {
    const bodies = [];
    const w = await online({ fetch: (url, { body }) => answers[bodies.push(JSON.parse(body)) - 1]() });
    const reply = follow(w.client.replyToGreeting("s~G", "Hi"));
    await settle();
    await w.clock.pass(5000);
    assert.deepEqual([reply.code, bodies], [code, answers.map(() => ({ text: "Hi", key: bodies[0].key }))]);
    assert.ok(bodies[0].key);
  }
});
