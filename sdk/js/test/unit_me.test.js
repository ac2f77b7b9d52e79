import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeClient, settle } from "./fakes.js";

/** A server of GET /v1/me whose answers the test gives. */
function fakeFetch() {
  const calls = [];
  const fetch = (url, { headers }) => new Promise((resolve) => {
    calls.push({ url: String(url), token: headers.Authorization, answer: (body, status = 200) => resolve({ ok: status === 200, status, json: async () => body }) });
  });
  return { calls, fetch };
}

const page = (more) => ({ user: "alice", share: { mode: "exact" }, friends: [], requests: [], asked: [], blocked: [], devices: [], ...more });

test("me: how I share is known from the first message on, and each change is a new snapshot", async () => {
  const w = fakeClient();
  const told = [];
  w.client.on("me", (me) => told.push(me));
  await w.open({ share: { mode: "none", until: 5, then: "area" } });
  const first = w.client.me;
  const nobody = { name: "", color: "", cards: new Map() };
  assert.deepEqual(first, { share: { mode: "none", until: 5, then: "area" }, ...nobody });
  w.ws.say({ type: "me", share: { mode: "area" }, friends: [{ user: "bob", share: { mode: "none" } }] });
  assert.deepEqual(w.client.me, { share: { mode: "area" }, ...nobody }, "people are kept only if asked for");
  assert.equal(first.share.mode, "none", "a snapshot does not change");
  assert.deepEqual(told, [first, w.client.me]);
});

test("me: people are read by pages, and what is heard meanwhile counts", async () => {
  const { calls, fetch } = fakeFetch();
  const w = fakeClient({ people: true, fetch });
  await w.open({ share: { mode: "exact" } });
  assert.equal(calls[0].url, "http://kith.test/v1/me");
  assert.equal(calls[0].token, "Bearer a token");
  w.ws.say({ type: "me", friends: [{ user: "ann", removed: true }], asked: [{ user: "dan" }], share: { mode: "none" } });
  calls[0].answer(page({
    friends: [{ user: "ann", state: "live", share: { mode: "exact" } }, { user: "bob", state: "offline", last_seen: 7, share: { mode: "exact" } }],
    requests: [{ user: "eve" }], next: "bob",
  }));
  await settle();
  assert.equal(calls[1].url, "http://kith.test/v1/me?cursor=bob");
  assert.equal(w.client.me.friends, undefined, "all or nothing");
  calls[1].answer(page({ friends: [{ user: "cid", state: "idle", share: { mode: "area" } }], requests: [{ user: "eve" }] }));
  await settle();
  const { share, friends, requests, asked, blocked } = w.client.me;
  assert.deepEqual([[...friends.keys()], [...requests], [...asked], [...blocked], share.mode], [["bob", "cid"], ["eve"], ["dan"], [], "none"]);

  w.ws.say({ type: "me", friends: [{ user: "bob", share: { mode: "none" } }, { user: "eve", share: { mode: "exact" } }], requests: [{ user: "eve", removed: true }] });
  assert.deepEqual(w.client.me.friends.get("bob"), { user: "bob", state: "offline", last_seen: 7, share: { mode: "none" } });
  assert.deepEqual([...w.client.me.friends.keys()], ["bob", "cid", "eve"]);
  assert.equal(w.client.me.requests.size, 0);
  assert.equal(friends.size, 2, "a snapshot does not change");
});

test("me: people are read again after a reconnect, and after a failure", async () => {
  const { calls, fetch } = fakeFetch();
  const w = fakeClient({ people: true, fetch });
  await w.open();
  await w.comeBack();
  assert.equal(calls.length, 2);
  calls[1].answer(page({ friends: [{ user: "new", share: { mode: "exact" } }] }));
  await settle();
  calls[0].answer(page({ friends: [{ user: "old", share: { mode: "exact" } }] }));
  await settle();
  assert.deepEqual([...w.client.me.friends.keys()], ["new"], "an answer to an earlier reading is late");

  await w.comeBack();
  calls[2].answer({}, 503);
  await settle();
  assert.deepEqual(w.take("error").map((e) => [e.code, e.temporary]), [["people", true]]);
  assert.deepEqual([...w.client.me.friends.keys()], ["new"]);
  await w.clock.pass(10_000);
  assert.equal(calls.length, 4);
  await w.client.close();
});

test("me: people are read anew when asked, while there is a connection", async () => {
  const { calls, fetch } = fakeFetch();
  const w = fakeClient({ people: true, fetch });
  await w.client.refresh();
  assert.equal(calls.length, 0);
  await w.open();
  calls[0].answer(page({ friends: [{ user: "bob", state: "offline", share: { mode: "exact" } }] }));
  await settle();
  const read = w.client.refresh();
  calls[1].answer(page({ friends: [{ user: "bob", state: "live", share: { mode: "exact" } }] }));
  await read;
  assert.equal(w.client.me.friends.get("bob").state, "live");
  await w.client.close();
});

test("me: names and colours come by messages and with the people, and the newest counts", async () => {
  const { calls, fetch } = fakeFetch();
  const w = fakeClient({ people: true, fetch });
  await w.open({ name: "Alice" });
  assert.equal(w.client.me.name, "Alice");
  w.ws.say({ type: "people", people: [{ user: "bob", name: "Bob" }, { user: "far", name: "Far" }] });
  const before = w.client.me.cards;
  assert.deepEqual([...before], [["bob", { name: "Bob", color: undefined }], ["far", { name: "Far", color: undefined }]]);
  calls[0].answer(page({ name: "Alice", friends: [{ user: "bob", name: "Robert", share: { mode: "exact" } }, { user: "cid", name: "Cid", color: "#3b62c4", share: { mode: "exact" } }], requests: [{ user: "eve", name: "Eve" }] }));
  await settle();
  const names = () => Object.fromEntries([...w.client.me.cards].map(([user, { name }]) => [user, name]));
  assert.deepEqual(names(), { bob: "Bob", far: "Far", cid: "Cid", eve: "Eve" }, "a page may be older than what was heard while it came");
  assert.deepEqual(w.client.me.friends.get("cid"), { user: "cid", share: { mode: "exact" } });
  w.ws.say({ type: "people", people: [{ user: "bob" }] });
  w.ws.say({ type: "me", name: "" });
  assert.equal(names().bob, undefined, "the name is gone");
  assert.equal(w.client.me.name, "");
  assert.equal(before.get("bob").name, "Bob", "a snapshot does not change");
  await w.client.close();
});

test("me: a new name goes to the node, and what the node says against it comes back", async () => {
  const asked = [];
  const fetch = async (url, how = {}) => {
    asked.push([how.method ?? "GET", new URL(url).pathname, how.headers.Authorization, how.body]);
    return { ok: false, status: 422, json: async () => ({ code: "bad_field", field: "name", detail: "a name is short" }) };
  };
  const w = fakeClient({ fetch });
  await assert.rejects(w.client.setCard({ name: "A" }), { code: "not_connected" });
  await w.open();
  await assert.rejects(w.client.setCard({ name: "A" }), { code: "bad_field", field: "name", message: "a name is short", temporary: false });
  assert.deepEqual(asked, [["PUT", "/v1/me", "Bearer a token", '{"name":"A"}']]);
  await w.client.close();
});

test("me: the lists of asked and blocked people remove no name that the socket has sent", async () => {
  const { calls, fetch } = fakeFetch();
  const w = fakeClient({ people: true, fetch });
  await w.open();
  w.ws.say({ type: "people", people: ["ann", "bob", "cid"].map((user) => ({ user, name: user.toUpperCase() })) });
  const answer = page({ asked: [{ user: "ann" }, { user: "dan", name: "DAN" }], blocked: [{ user: "bob" }], requests: [{ user: "cid" }] });
  calls[0].answer(answer);
  await settle();
  const refreshed = w.client.refresh();
  await settle();
  calls[1].answer(answer);
  await refreshed;
  assert.deepEqual([...w.client.me.cards.values()].map(({ name }) => name).sort(), ["ANN", "BOB", "DAN"]);
  await w.client.close();
});
