import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

const stored = new Map();
globalThis.document = { querySelector: () => null };
globalThis.sessionStorage = { getItem: (k) => stored.get(k) ?? null, setItem: (k, v) => stored.set(k, v), removeItem: (k) => stored.delete(k) };
globalThis.location = { hash: "", pathname: "/" };
globalThis.history = { replaceState: (_state, _title, url) => Object.assign(location, { hash: "", url }) };
const { follow, person, remember, takeLink, userOf } = await import("../src/identity.js");

const jwt = (sub) => `e30.${Buffer.from(JSON.stringify({ sub })).toString("base64url")}.c2ln`;
const [anna, mallet, alice] = ["anna", "mallet", "alice"].map(jwt);
const offered = [{ user: "alice", name: "Alice", token: alice, lat: 52, lng: 13 }];
const open = (hash, people = []) => {
  location.hash = hash;
  return follow(takeLink(), people);
};

beforeEach(() => stored.clear());

test("S1: a person is the token's user, whatever a link says beside it, and has no place of another", () => {
  for (const hash of [`#user=anna&token=${mallet}`, `#token=${mallet}&user=anna&name=anna&lat=1&lng=2`]) {
    for (const before of ["", anna]) {
      remember(before);
      assert.deepEqual(open(hash), { ask: mallet });
      assert.equal(location.hash, "");
    }
  }
  assert.deepEqual(person(mallet, []), { user: "mallet", name: "mallet", token: mallet, at: null });
});

test("S1: a link is followed at once only for people whom the node itself offers, or with this tab's own token", () => {
  assert.equal(open(`#user=alice&token=${alice}`, offered).me.name, "Alice");
  const old = `${alice}old`; // of before the node was started anew
  assert.equal(open(`#token=${old}`, offered).me.token, alice);
  assert.equal(open("#user=alice", offered).me.token, alice);
  assert.deepEqual(open(`#user=alice&token=${mallet}`, offered), { ask: mallet });
  remember(anna);
  assert.equal(open(`#token=${anna}`).me.user, "anna");
  assert.deepEqual(open(`#token=${anna}x`), { ask: `${anna}x` });
});

test("S1: without a token that can be read a link changes nobody", () => {
  for (const hash of ["#user=mallet", "#token=half.a", `#token=${jwt("anna, as always")}`, "#token=&user=mallet", ""]) {
    remember(anna);
    assert.equal(open(hash).me.user, "anna", hash);
    stored.delete("kith.me");
    assert.equal(open(hash).me, null, hash);
  }
  assert.equal(open("#token=half.a").broken, true);
  location.hash = "#panel";
  assert.equal(takeLink(), null);
  assert.equal(location.hash, "#panel", "an anchor of the page stays");
  assert.deepEqual([undefined, 7, "", "a".repeat(129)].map((sub) => userOf(jwt(sub))), ["", "", "", ""]);
  assert.equal(userOf(jwt("auth0|a+b:c='d-e")), "auth0|a+b:c='d-e");
});

test("T5: a room invite carries the room's name", async () => {
  const { takeInvite } = await import("../src/guest.js");
  location.hash = "#room=r1&name=Zo%C3%AB+%26+co&invite=SECRET";
  assert.deepEqual(takeInvite(), { room: "r1", name: "Zoë & co", invite: "SECRET" });
  location.hash = "#room=r1&invite=SECRET";
  assert.equal(takeInvite().name, "");
});

test("R3: a link brings back the guest who entered its room, until that guest is forgotten", async () => {
  globalThis.localStorage = sessionStorage;
  const { forgetGuest, guestOf, returningGuest, welcome } = await import("../src/guest.js");
  const link = { room: "", invite: "LIMITED" };
  assert.equal(returningGuest(link), null);
  welcome(guestOf(link.invite, "Sam"), { user: "guest~1", token: "guest~T", room: "r1" });
  forgetGuest(); // the tab only
  assert.equal(returningGuest({ room: "r1", invite: "NEWER" }).user, "guest~1");
  assert.equal(returningGuest({ room: "", invite: "OTHER" }), null);
  const back = returningGuest(link);
  assert.deepEqual([back.name, back.token, back.link], ["Sam", "guest~T", link]);
  welcome(back, { user: "guest~1", token: "guest~T", room: "r1" });
  assert.equal(back.link, undefined, "a later refusal is a removal, not a reason to ask for a name");
  forgetGuest(back.token);
  assert.equal(returningGuest(link), null);
});
