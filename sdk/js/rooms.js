// The rooms that the user is in.

import { randomName } from "./device.js";

const GONE = ["left", "closed"];
/** These events stand in for a state, and the app is told the state that results. */
const SHORT = ["retracted", "edited"];
const UNANSWERED = ["not_connected", "timeout"];

const byUser = (peers) => new Map(peers.map((peer) => [peer.user, peer]));

function without(peers, user) {
  const rest = new Map(peers);
  rest.delete(user);
  return rest;
}

/** What `room` becomes by a message; undefined = a message is missing before it. */
function changed(room, message, me) {
  const { event, v, n } = message;
  if ((v !== undefined && v !== room.v + 1) || (n !== undefined && n !== room.n + 1)) return undefined;
  const after = { ...room, v: v ?? room.v, n: n ?? room.n };
  switch (event) {
    case "peer":
      after.peers = new Map(room.peers).set(message.peer.user, message.peer);
      after.absent = without(room.absent, message.peer.user);
      if (message.peer.user === me) after.role = message.peer.role;
      break;
    case "left":
      after.peers = without(room.peers, message.user);
      after.absent = without(room.absent, message.user);
      if (message.absent) after.absent.set(message.user, message.absent);
      break;
    case "absent":
      if (!room.peers.has(message.absent.user)) after.absent = new Map(room.absent).set(message.absent.user, message.absent);
      break;
    case "positions":
      after.peers = new Map(room.peers);
      for (const at of message.peers) {
        const peer = room.peers.get(at.user);
        if (peer === undefined) continue;
        const { name, role } = peer; // the rest is where they were
        after.peers.set(at.user, { ...at, ...(name === undefined ? {} : { name }), role });
      }
      break;
    case "message": {
      const { user, name, ts, text, data } = message;
      after.messages = [...room.messages, { n, user, ...(name === undefined ? {} : { name }), ts, text, data }].slice(-100);
      break;
    }
    case "retracted":
      after.messages = room.messages.filter(({ user }) => user !== message.user);
      break;
    case "edited":
      Object.assign(after, { name: message.name, until: message.until, capacity: message.capacity });
      break;
    case "pins":
      after.pins = message.pins;
  }
  return after;
}

/** Snapshots by id: a change makes a new one. */
export class Rooms {
  #all = new Map();
  #joining = new Set(); // whose state is awaited
  #me;
  #join;
  #tell;

  /** me() is the user; join(room) asks for a room's state; tell(message) passes on what is news. */
  constructor(me, join, tell) {
    this.#me = me;
    this.#join = join;
    this.#tell = tell;
  }

  get now() {
    return this.#all;
  }

  /** Asks for all rooms again, after a new connection. */
  begin() {
    this.#joining.clear();
    for (const room of this.#all.keys()) this.#again(room);
  }

  /** Takes the outcome of a choice about a room. */
  settled({ op, room, on }, confirmed) {
    const before = this.#all.get(room);
    if (before === undefined) return;
    if (op === "position" && confirmed) this.#all.set(room, { ...before, hidden: !on });
    else if (op === "leave" && confirmed) this.#all.delete(room);
    else if (op === "leave") this.#again(room);
  }

  /**
   * Makes a request of the application. Only a room with `keep` recognizes a key after a restart,
   * so only there is a message repeated, once, when its answer is lost.
   */
  async call(frame, request, isOpen) {
    if (frame.op === "send") frame.key ??= randomName() + randomName();
    const repeatable = frame.op === "send" && isOpen && this.#all.get(frame.room)?.keep;
    const { type, id, ...answer } = await request(frame).catch((error) => (repeatable && UNANSWERED.includes(error.code) ? request(frame) : Promise.reject(error)));
    if (frame.op === "position" && frame.on) this.settled(frame, true); // hiding is reported by the outbox
    return answer;
  }

  apply(message) {
    const { type, event, ...rest } = message;
    const { room } = rest;
    const before = this.#all.get(room);
    if (event === "state") {
      this.#joining.delete(room);
      this.#all.set(room, { keep: false, hidden: false, ...rest, peers: byUser(rest.peers), absent: byUser(rest.absent ?? []) });
    } else if (GONE.includes(event) && (event === "closed" || message.user === this.#me())) {
      this.#all.delete(room);
    } else if (before !== undefined && event !== "moved" && !this.#joining.has(room)) {
      const after = changed(before, message, this.#me());
      if (after === undefined) return void this.#again(room);
      this.#all.set(room, after);
      if (SHORT.includes(event)) return void this.#tell({ type, event: "state", ...after, peers: [...after.peers.values()], absent: [...after.absent.values()] });
    } else if (SHORT.includes(event) || (before !== undefined && event === "message")) return; // the awaited state has it
    this.#tell(message);
    if (event !== "state" || before === undefined) return;
    for (const missed of rest.messages) if (missed.n > before.n) this.#tell({ type, room, event: "message", ...missed });
  }

  // Who is no longer in the room learns it from the answer.
  #again(room) {
    if (this.#joining.has(room)) return;
    this.#joining.add(room);
    this.#join(room).catch(({ code, temporary }) => {
      this.#joining.delete(room);
      if (temporary) return; // the next connection, or the next gap, asks again
      this.#all.delete(room);
      this.#tell({ type: "room", room, event: "closed", reason: code });
    });
  }
}
