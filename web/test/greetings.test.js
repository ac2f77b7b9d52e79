import assert from "node:assert/strict";
import { test } from "node:test";

Object.assign(globalThis, { document: { querySelector: () => null, getElementById: () => null } });
const { Greetings } = await import("../src/greetings.js");
const { Personal } = await import("../src/personal.js");
const { Unsent } = await import("../src/unsent.js");

/** @param {object} client @param {{user: string, name?: string, text?: string}[]} requests */
function page(client, requests = []) {
  const live = {
    client, settings: { strangers: true }, me: { user: "ann" }, mine: { requests: new Set(requests.map(({ user }) => user)) },
    discovery: { requests }, on() {}, emit() {}, awake: () => client,
  };
  return new Greetings(/** @type {any} */ (live));
}

/** @param {string} id @param {string} name @param {string} text */
const received = (id, name, text) => ({ id, name, sent: false, state: "open", messages: [{ mine: false, text, ts: 1 }] });

test("a request is shown only if no greeting stands for it", async () => {
  const requests = [{ user: "s~1", name: "Alex", text: "Hi" }, { user: "s~3", name: "Alex", text: "Hi" }, { user: "s~2" }, { user: "account" }];
  const listed = page({ listGreetings: async () => ({ greetings: [received("s~1", "Alex", "Hi"), received("s~2", "", "")] }) }, requests);
  await listed.read();
  assert.deepEqual(listed.all.map(({ id }) => id), ["s~1", "s~2", "s~3"]);

  const refused = page({ listGreetings: () => Promise.reject(new Error("unavailable")) }, requests);
  await refused.read();
  assert.deepEqual([refused.failed, refused.all.map(({ id }) => id)], [true, ["s~2", "s~3", "s~1"]]);
});

test("only a received greeting without a request is closed, and none if the node's requests name their senders", () => {
  const [asked, unasked] = [received("s~1", "Owl", "Hi"), received("s~2", "Fox", "Hi")];
  const all = [asked, unasked, { ...unasked, sent: true }, { ...unasked, user: "fox" }];
  const closed = (/** @type {{user: string}[]} */ requests) => all.map((greeting) => page({}, requests).isClosed(greeting));
  assert.deepEqual(closed([{ user: "s~1" }]), [false, true, false, false]);
  assert.deepEqual(closed([{ user: "owl" }]), [false, false, false, false]);
});

test("five pages are read, and more on request", async () => {
  const greetings = page({ listGreetings: async (cursor = "0") => ({ greetings: [received(cursor, "", "")], next: cursor < "6" ? String(Number(cursor) + 1) : undefined }) });
  await greetings.read();
  assert.deepEqual([greetings.all.length, greetings.more], [5, true]);
  greetings.readOlder();
  await new Promise(setImmediate);
  assert.deepEqual([greetings.all.length, greetings.more], [7, false]);
});

/** A page whose browser has no storage. @param {object} calls */
function writing(calls) {
  const client = { state: "open", listGreetings: async () => ({ greetings: [] }), ...calls };
  /** @type {any} */
  const live = { client, me: { user: "ann" }, mine: {}, personal: new Personal("ann"), on() {}, emit() {}, awake: () => client };
  const [greetings, unsent] = [(live.greetings = new Greetings(live)), (live.unsent = new Unsent(live))];
  /** @param {string} text */
  const write = (text) => {
    greetings.setDraft("s~1", text);
    greetings.reply("s~1", "Owl");
    return new Promise(setImmediate);
  };
  return { client, greetings, unsent, write };
}

test("a message keeps its key and its place after a failure, and what is typed during the call stays", async () => {
  /** @type {string[][]} */
  const calls = [];
  const { greetings, write } = writing({
    async replyToGreeting(/** @type {string} */ id, /** @type {string} */ text, /** @type {string} */ key) {
      if (calls.push([text, key]) === 1) throw new Error("lost");
      greetings.setDraft(id, "typed");
    },
  });
  await write("Hi");
  await write("there");
  assert.deepEqual(calls.map(([text]) => text), ["Hi", "Hi", "there"]);
  assert.deepEqual([calls[1][1], greetings.draft("s~1")], [calls[0][1], "typed"]);
});

test("a refused message is kept with the reason, and not repeated", async (t) => {
  const replyToGreeting = t.mock.fn(() => Promise.reject(Object.assign(new Error("full"), { code: "conflict" })));
  const { unsent, write } = writing({ replyToGreeting });
  await write("Hi");
  await unsent.send();
  assert.deepEqual([replyToGreeting.mock.callCount(), unsent.all.map(({ text, refusal }) => [text, refusal])], [1, [["Hi", "Full"]]]);
});

test("a late withdrawal spares greetings that are accepted, received or newer", async () => {
  const sent = (/** @type {string} */ id) => ({ ...received(id, "", ""), sent: true });
  const listed = [sent("open"), { ...sent("match"), state: "accepted" }, received("theirs", "", ""), { ...sent("newer"), messages: [{ mine: true, text: "", ts: 9 }] }];
  /** @type {string[]} */
  const closed = [];
  const { greetings } = writing({ listGreetings: async () => ({ greetings: listed.map((one) => ({ ...one, messages: [{ ...one.messages[0], mine: true }] })) }),
    closeGreeting: async (/** @type {string} */ id) => closed.push(id) });
  await greetings.withdrawUntil(5);
  assert.deepEqual(closed, ["open"]);
});

test("a stranger with whom the user has a conversation is listed once, but a namesake is not lost", async () => {
  let listed = [received("s~1", "Owl", "Hi"), received("s~2", "Alex", "Hi"), received("s~3", "", "Hi"), { ...received("s~4", "Fox", "Hi"), user: "fox" }];
  const greetings = page({ listGreetings: async () => ({ greetings: listed }) }, [{ user: "s~1" }, { user: "s~2" }, { user: "s~3" }]);
  const strangers = ["Owl", "Alex", "Alex", "", "Fox"].map((name, i) => /** @type {any} */ ({ id: `${name}${i}`, name }));
  const shown = () => greetings.read().then(() => greetings.withoutPartners(strangers).map(({ id }) => id));
  assert.deepEqual(await shown(), ["Alex1", "Alex2", "3", "Fox4"]);
  listed = [];
  assert.equal((await shown()).length, 5, "the greeting is declined");
});
