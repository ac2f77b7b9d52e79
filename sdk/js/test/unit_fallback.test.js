// Choices over HTTP, while there is no socket.

import assert from "node:assert/strict";
import { test } from "node:test";
import { confirm, follow, jwt, offline, outcomes } from "./queues.js";
import { testStorage } from "./storage.js";

/** @import { Frame } from "./queues.js" */

/** A client whose socket does not open. @param {([number, string] | null)[]} answers For the first POSTs; null never comes. @param {object} [options] */
async function withoutSocket(answers = [], options = {}) {
  /** @type {Frame[]} */
  const posts = [];
  /** @param {string} url @param {Frame} init @returns {Promise<object>} */
  const fetch = async (url, { body, headers }) => {
    const read = url.endsWith("/time") ? { now: w.clock.right } : { user: "bob" };
    const { choice, fixes } = JSON.parse(body ?? "{}");
    if (body) posts.push({ type: "fix", ...(choice ?? fixes[0]), token: headers.Authorization });
    const answer = body ? answers.shift() : undefined;
    if (answer === null) return new Promise(() => {});
    const [status, text] = answer ?? [200, JSON.stringify(body ? { friends: 2 } : read)];
    return { status, ok: status < 300, json: async () => JSON.parse(text) };
  };
  const w = await offline({ fetch, storage: testStorage(), ...options });
  /** @param {number} ms */
  const after = (ms) => w.clock.pass(ms).then(() => posts.splice(0));
  return { w, client: w.client, after };
}

/** @param {Frame[]} frames */
const column = (frames, field = "type") => frames.map((frame) => frame[field]);

test("after 2 s, an SOS takes the newest fix with it, behind earlier choices", async () => {
  const { w, client, after } = await withoutSocket();
  w.clock.set(3_600_000);
  const taken = w.clock.right;
  follow(client.share({ user: "carl", mode: "none" }));
  for (const lat of [1, 2]) client.fix({ lat, lng: 0 });
  const call = follow(client.sendSOS());
  assert.deepEqual(await after(1999), []);
  const posts = await after(1);
  assert.deepEqual(column(posts), ["share", "fix", "sos"]);
  assert.deepEqual([posts[1].lat, posts[1].ts, posts[2].age_ms], [2, taken, 2000]);
  assert.deepEqual([call.code, client.choices, client.sosCalls.has("alice")], ["ok", [], true]);

  client.fix({ lat: 3, lng: 0 });
  assert.deepEqual(column(await after(60_000), "lat"), [3]);
  follow(client.sos(false));
  client.fix({ lat: 4, lng: 0 });
  assert.deepEqual(await after(60_000), []);
});

test("no fix overtakes a hide that follows the SOS, even that of another tab", async () => {
  for (const otherTab of [false, true]) {
    const storage = testStorage();
    const other = await offline({ storage });
    await other.client.close();
    const { client, after } = await withoutSocket([[200, "{}"], [503, ""]], { storage });
    follow(client.sos(true));
    await other.clock.pass(1);
    follow((otherTab ? other.client : client).share({ mode: "none" }));
    client.fix({ lat: 1, lng: 0 });
    assert.deepEqual(column(await after(60_000)), ["sos", "share", "share", "fix"]);
  }
});

test("each attempt of an SOS takes the newest fix", async () => {
  const { client, after } = await withoutSocket(Array(4).fill([503, ""]));
  follow(client.sos(true));
  client.fix({ lat: 1, lng: 0 });
  assert.deepEqual(column(await after(2000), "lat"), [1, undefined]);
  client.fix({ lat: 2, lng: 0 });
  assert.deepEqual(column(await after(1000), "lat"), [2, undefined]);
});

test("only the server's answer removes a choice", async () => {
  const { w, client, after } = await withoutSocket(
    [[401, '{"code":"unauthorized"}'], [403, "<html>"], [200, "<html>"], [200, "null"], [404, '{"code":"not_found"}'], null, [200, '{"refused":{"code":"conflict"}}']],
    { token: ({ refused = false } = {}) => jwt("alice") + refused },
  );
  const events = outcomes(w);
  follow(client.share({ mode: "none" }));
  client.fix({ lat: 1, lng: 0 });
  const posts = await after(120_000);
  assert.deepEqual(column(posts, "age_ms"), [2000, 2000, 3000, 5000, 9000, 17_000, 37_000]);
  assert.deepEqual([posts[1].token.endsWith("true"), posts[6].key, events], [true, posts[0].key, ["conflict"]]);
});

test("a socket takes over from calls that hang", async () => {
  const { w, client, after } = await withoutSocket([null, null]);
  const events = outcomes(w);
  client.fix({ lat: 1, lng: 0 });
  follow(client.sos(true));
  const posts = await after(4000);
  assert.deepEqual(column(posts), ["fix", "sos"]);
  await w.welcome();
  const [sos, fix] = await confirm(w);
  assert.deepEqual([sos.key, fix.seq, fix.ts], [posts[1].key, posts[0].seq, posts[0].ts]);
  assert.deepEqual([await after(20_000), events], [[], ["confirmed"]]);
});

test("a request that a hide has overtaken is not sent later", async () => {
  const { client, after } = await withoutSocket();
  const accept = follow(client.friend("accept", "carl"));
  follow(client.sos(true));
  await after(2000);
  assert.equal(accept.code, "pending");
  follow(client.share({ user: "carl", mode: "none" }));
  await after(2000);
  assert.equal(accept.code, "not_connected");
});

test("nothing is sent with another user's token", async () => {
  for (const other of [jwt("bob"), "an opaque key"]) {
    const { client, after } = await withoutSocket([[401, '{"code":"unauthorized"}']], { token: ({ refused = false } = {}) => (refused ? other : jwt("alice")) });
    follow(client.sos(true));
    assert.deepEqual([...new Set(column(await after(60_000), "token"))], [`Bearer ${jwt("alice")}`]);
  }
});
