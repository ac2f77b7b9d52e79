// The rooms that the user is in.

const GONE = ["left", "closed"];

/** What `room` becomes by a message; undefined = a message is missing before it. */
function changed(room, message, me) {
  const { event, v, n } = message;
  if ((v !== undefined && v !== room.v + 1) || (n !== undefined && n !== room.n + 1)) return undefined;
  const after = { ...room, v: v ?? room.v, n: n ?? room.n };
  switch (event) {
    case "peer":
      after.peers = new Map(room.peers).set(message.peer.user, message.peer);
      if (message.peer.user === me) after.role = message.peer.role;
      break;
    case "left":
      after.peers = new Map(room.peers);
      after.peers.delete(message.user);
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

  /** Asks for a room again, if the user is in it. */
  refresh(room) {
    if (this.#all.has(room)) this.#again(room);
  }

  /** The user has left. */
  leave(room) {
    this.#all.delete(room);
  }

  apply(message) {
    const { type, event, ...rest } = message;
    const { room } = rest;
    const before = this.#all.get(room);
    if (event === "state") {
      this.#joining.delete(room);
      this.#all.set(room, { ...rest, peers: new Map(rest.peers.map((peer) => [peer.user, peer])) });
    } else if (GONE.includes(event) && (event === "closed" || message.user === this.#me())) {
      this.#all.delete(room);
    } else if (before !== undefined && event !== "moved" && !this.#joining.has(room)) {
      const after = changed(before, message, this.#me());
      if (after === undefined) return void this.#again(room);
      this.#all.set(room, after);
    }
    this.#tell(message);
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
