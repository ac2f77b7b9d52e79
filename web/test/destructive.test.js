import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { destructive } from "../src/destructive.js";

const folder = new URL("../src/", import.meta.url);
const sources = readdirSync(folder).filter((file) => file.endsWith(".js")).map((file) => [file, readFileSync(new URL(file, folder), "utf8")]);

/** @param {RegExp} pattern */
const filesWith = (pattern) => sources.filter(([, text]) => pattern.test(text)).map(([file]) => file);

test("each confirmation takes its words from a declaration, and each declaration is used", () => {
  const used = new Set();
  for (const [file, text] of sources.filter(([name]) => name !== "confirm.js")) {
    for (const element of text.split(/<\$\{(?:Confirm|Confirmation|Effects)\}/).slice(1)) {
      const [, action] = element.split(/\/>|<\$\{/)[0].match(/ what=\$\{destructive\.(\w+)\(/) ?? [];
      assert.ok(action, `${file}: a confirmation needs what=\${destructive.…}`);
      used.add(action);
    }
  }
  assert.deepEqual([...used].sort(), Object.keys(destructive).sort());
});

test("no other file builds a confirmation", () => {
  const others = {
    "confirm.js": "builds them",
    "links.js": "ends a live link with one tap",
    "nodes.js": "kills a node of the demo, which restarts",
    "report.js": "has a form around the effects of its declaration",
    "sos.js": "asks before an SOS, which deletes nothing",
  };
  const found = filesWith(/class=[^>]*\bdanger\b|(?<![.\w])confirm\(|(window|globalThis)\.confirm\b/);
  assert.deepEqual(found.filter((file) => !(file in others)), [], "declare the action in destructive.js, and use confirm.js");
});

test("a file that deletes something on the server asks first, or has a reason not to", () => {
  const unasked = {
    "discovery.js": "acts for stranger.js and report.js, which ask",
    "friends.js": "answers or cancels a friend request, which can be sent again",
    "greetings.js": "acts for conversation.js and leave.js, which ask",
    "introductions.js": "dismisses a suggestion",
    "links.js": "ends a live link: to stop sharing takes one tap",
    "offers.js": "drops the duplicate of an accepted offer",
    "oldentries.js": "repeats what the user has chosen on an older page",
    "push.js": "turns off a switch that can be turned on again",
    "roomextend.js": "deletes the room that it has just created by accident",
    "session.js": "acts for leaving.js, which asks",
  };
  const deleting = filesWith(/"DELETE"|\.closeGreeting\(|\.endLink\(|\.leaveStrangers\(|\b(room|act|ask|friend|stranger)\("(kick|leave|close|revoke|remove|block|decline)"/);
  const asking = filesWith(/from "\.\/destructive\.js"/);
  assert.deepEqual(deleting.filter((file) => !asking.includes(file) && !(file in unasked)), []);
});

test("an owner is told whether the room passes on", () => {
  const told = (/** @type {boolean} */ hasHeir) => JSON.stringify(destructive.leaveRoom({ name: "Hike", owner: true, hasHeir, guest: false }));
  assert.match(told(true), /ownership, which passes/);
  assert.doesNotMatch(told(true), /still own/);
  assert.match(told(false), /still own/);
  assert.doesNotMatch(told(false), /need a link/);
});

test("a kick says so if it does not know who else is removed", () => {
  assert.match(destructive.kick({ name: "Max" }).warning, /Anybody who came in/);
  assert.equal(destructive.kick({ name: "Max", invitees: [] }).warning, false);
  assert.match(destructive.kick({ name: "Max", invitees: [..."abcdefghijkl"] }).warning, /i, j and 2 more/);
});
