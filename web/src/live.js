// The page's one connection and all that it has told: who is near, who has
// gone and why, what is mine, and how the connection itself is.
import { KithClient } from "../../sdk/js/kith.js";
import { call } from "./api.js";
import { Choices } from "./choices.js";
import { Discovery } from "./discovery.js";
import { Greetings } from "./greetings.js";
import { personas, remember } from "./identity.js";
import { socketURL } from "./config.js";
import { welcome } from "./guest.js";
import { isGuest, markedAsGuest } from "./guestmark.js";
import { Handover } from "./handover.js";
import { look } from "./look.js";
import { adoptLinkEndings, forgetLinkEnding } from "./oldentries.js";
import { paced } from "./paced.js";
import { personalOf } from "./personal.js";
import { Places } from "./places.js";
import { roomEndText } from "./roomend.js";
import { keep } from "./session.js";
import { ShareTaps } from "./sharetaps.js";
import { Unsent } from "./unsent.js";
import { Visits } from "./visits.js";

/** How many people who went are remembered with their reason. */
const mostGone = 1000;
/** So long after a change of mine the server's `me` message may come, ms. */
const tellMs = 1000;
/** Who is online and not near is asked at most this often, ms. */
const lookMs = 3000;
/** A list that is older is read again when the user turns to it, ms. */
const outdatedMs = 30_000;
/** What was on its way when the network went may still come for so long, ms. */
const trailMs = 1000;
/** Who came is shown as new for so long, ms. */
const freshMs = 1600;

/** The close code for a connection that another tab has taken over. */
const replaced = 4003;
/** The close code for a client that the page itself has closed. */
const closedHere = 1000;

const roomFull = "One of your rooms is full. You will enter it when someone leaves or goes offline.";

/** A tab that closes its client to delete the account stays the holder, because a new login could create the account again. */
function roleOf(state, code) {
  if (state !== "closed" || code === closedHere) return "holder";
  return code === replaced ? "replaced" : "out";
}

export class Live {
  constructor(me) {
    this.me = me;
    this.personal = personalOf(me.user);
    this.savedNames = new Map(this.personal.get("names")); // of those in waiting choices, for a page that starts offline
    this.link = { state: "idle", code: 0, reason: "", retryAt: 0, last: null, failing: false };
    this.wasOpen = false;
    this.node = "";
    this.settings = null; // the server's config, once connected
    this.clockAhead = 0; // server's clock minus this one's, ms
    this.pending = 0;
    this.gone = new Map(); // user → {user, reason, at}
    this.fresh = new Map(); // user → when they came near, for a moment
    this.places = new Places((user) => this.near.get(user) ?? this.far.get(user), (user) => this.onFar({ full: false, entered: [], updated: [], gone: [{ user, reason: "replaced" }] }));
    this.chosen = new Map(); // user or "" → the share of a call that is still pending
    this.choices = new Choices(this);
    this.shareTaps = new ShareTaps(this.personal);
    /** What the user allows, as the server said last. @type {import("../../sdk/js/kith.js").Allowed | undefined} */
    this.allowed = undefined;
    this.radius = 0;
    this.resizing = false;
    this.looks = { cards: null, of: new Map() };
    this.peerLooks = new WeakMap(); // a look → the same under the name that a room gives
    this.readAt = 0; // when the people were last read
    this.lookAround = paced(() => this.refresh(), () => lookMs);
    this.offlineAt = Infinity; // since when the browser says that there is no network
    this.onNetwork = (e) => this.set({ offlineAt: e.type === "offline" ? Date.now() : Infinity });
    for (const type of ["online", "offline"]) addEventListener(type, this.onNetwork);
    this.roomEnd = ""; // why the user is no longer in a room, until dismissed
    /** The person whom the user has just removed, blocked or hidden from. @type {import("./remaining.js").Parting | undefined} */
    this.parting = undefined;
    this.lastRooms = new Map(); // as of the previous event, since the client forgets a room before it reports the end
    this.fullRooms = new Set(); // the ids of the rooms in which the user waits for a seat
    this.onVisibility = () => {
      this.client.setBackground(document.hidden);
      if (!document.hidden) this.lookAgain();
    };
    this.handover = new Handover(me, () => this.takeOver());
    document.addEventListener("visibilitychange", this.onVisibility);
    this.listeners = { change: new Set(), far: new Set(), view: new Set(), say: new Set(), connected: new Set(), self: new Set(), place: new Set(), sos: new Set(), offers: new Set(), choice: new Set(), signedIn: new Set(), withheld: new Set() };
    this.discovery = new Discovery(this);
    this.greetings = new Greetings(this);
    this.unsent = new Unsent(this);
    this.visits = new Visits(this);
    this.open();
  }

  open() {
    const client = new KithClient({
      url: socketURL(),
      self: true,
      allowed: true,
      ack_delay_ms: 0, // the pin and the status line follow `pending`
      token: () => this.freshToken(),
      user: this.me.user || undefined, // the client cannot read it from a browser key
      name: this.me.guest ? "guest" : this.me.user, // a new guest has no ID yet
      people: !this.me.guest,
      ...(this.radius ? { radius_m: this.radius } : {}),
    });
    this.client = client;
    this.offs = [
      client.on("state", (s) => this.onState(s)),
      client.on("connected", (c) => this.onConnected(c)),
      client.on("self", (position) => this.emit("self", position)),
      client.on("allowed", () => this.onAllowed(client.allowed)),
      client.on("pending", (n) => this.set({ pending: n })),
      client.on("choices", () => (this.saveNames(), this.choices.onChange())),
      client.on("choice", (outcome) => (this.choices.onOutcome(outcome), this.emit("choice", outcome))),
      client.on("choice", ({ message }) => forgetLinkEnding(this.personal, message)),
      client.on("error", (e) => this.onError(e)),
      client.on("request", (r) => this.discovery.onRequest(r) || this.onRequest(r.user)),
      client.on("friend", (f) => this.onFriend(f)),
      client.on("me", (me) => this.onMe(me)),
      client.on("strangers", (now) => this.discovery.onStrangers(now)),
      client.on("greetings", () => this.greetings.read()),
      client.on("place", (event) => this.emit("place", event)),
      client.on("offers", () => this.emit("offers")),
      client.on("signedIn", () => this.emit("signedIn")),
      client.on("sos", (call) => this.emit("sos", call)),
      client.on("sosCalls", () => this.emit("change")),
      client.on("drain", ({ reason }) => this.emit("say", reason)),
      client.view.subscribe((change) => this.onView(change)),
      client.far.subscribe((change) => this.onFar(change)),
      client.on("room", (event) => this.onRoom(event)),
    ];
    client.setBackground(document.hidden);
    client.start();
    adoptLinkEndings(this.personal, client);
  }

  /** Starts anew after a close that the client does not retry. */
  reopen(token) {
    if (token) {
      this.me.token = token;
      if (this.me.kept) keep(this.me.user, token);
      else remember(token);
    }
    if (this.choices.waiting.length > 0) return this.client.start(); // a new client would lack those that could not be stored
    const gone = this.located.map(({ user }) => ({ user, reason: "replaced" }));
    this.hangUp();
    this.open();
    this.onView({ full: true, entered: [], updated: [], gone }); // the new view is empty
  }

  /** Whether another tab has taken the connection. */
  get replaced() {
    return this.link.state === "closed" && this.link.code === replaced;
  }

  takeOver() {
    if (this.replaced) this.reopen();
  }

  /** The client for a protective choice. It reconnects first if another tab has taken the connection. @returns {KithClient} */
  awake() {
    if (this.link.state === "closed") this.reopen();
    return this.client;
  }

  /** Ends the connection; open begins another. */
  hangUp() {
    for (const off of this.offs) off();
    this.client.close();
  }

  shut() {
    for (const type of ["online", "offline"]) removeEventListener(type, this.onNetwork);
    document.removeEventListener("visibilitychange", this.onVisibility);
    this.lookAround = () => {};
    this.visits.shut();
    this.handover.shut();
    this.hangUp();
  }

  on(event, fn) {
    this.listeners[event].add(fn);
    return () => this.listeners[event].delete(fn);
  }

  emit(event, ...what) {
    for (const fn of this.listeners[event]) fn(...what);
  }

  set(changes) {
    Object.assign(this, changes);
    this.emit("change");
  }

  /** Now, by the server's clock, ms. */
  now() {
    return Date.now() + this.clockAhead;
  }

  get near() {
    return this.client.view;
  }

  get far() {
    return this.client.far;
  }

  /** A friend's position, near or far. */
  locate(user) {
    return this.places.all.get(user);
  }

  /** All friends who have a position. */
  get located() {
    return [...this.places.all.values()];
  }

  watchFar() {
    if (this.settings?.far && !this.me.guest) this.client.watchFar(true).catch((e) => this.onError(e));
  }

  /** Calls the HTTP API as this user; see api.js. */
  async call(method, path, options = {}) {
    return call(method, path, { ...options, token: await this.freshToken() });
  }

  /** My settings and people, as the server has them: {share, friends, requests, asked, blocked}. */
  get mine() {
    return this.client.me;
  }

  /** How somebody is shown: {name, color, ink, letter}. */
  look(user) {
    if (user === this.me.user) return this.self;
    const { cards } = this.mine;
    if (this.looks.cards !== cards) this.looks = { cards, of: new Map() };
    const { of } = this.looks;
    if (!of.has(user)) of.set(user, look(user, cards.get(user)));
    return of.get(user);
  }

  /** Like look, for somebody in a room. Guests have no card, and their names are marked. */
  peerLook(peer) {
    const { user } = peer;
    const known = this.look(user);
    const given = peer.name || known.name;
    const name = isGuest(peer) ? markedAsGuest(given) : given;
    if (name === known.name) return known;
    // The map asks for each person in each frame.
    if (this.peerLooks.get(known)?.name !== name) this.peerLooks.set(known, look(user, { name, color: known.color }));
    return this.peerLooks.get(known);
  }

  nameOf(user) {
    return (!this.mine.friends && this.savedNames.get(user)) || this.look(user).name;
  }

  saveNames() {
    if (!this.mine.friends) return;
    const users = this.choices.waiting.flatMap(({ message }) => message.user ?? []);
    this.personal.set("names", users.map((user) => [user, this.nameOf(user)]));
  }

  /** How I am shown. */
  get self() {
    const { name, color } = this.mine;
    const key = `${this.me.user} ${name || this.me.name} ${color}`;
    if (this.selfFor !== key) [this.selfFor, this.selfLook] = [key, look(this.me.user, { name: name || this.me.name, color })];
    return this.selfLook;
  }

  /** The browser says that there is no network, and the server has not been heard since. */
  get cutOff() {
    return this.offlineAt !== Infinity && this.client.heard <= this.offlineAt + trailMs;
  }

  get ghost() {
    return this.mine.share?.mode === "none";
  }

  // In dev mode a token that has run out is replaced by the node's newest.
  async freshToken() {
    if (this.me.guest) return this.me.token;
    const known = (await personas().catch(() => [])).find((p) => p.user === this.me.user);
    return known?.token ?? this.me.token;
  }

  // Why a connection ended says more than that the next try found nobody.
  onState({ state, code = 0, reason = "", retryInMs }) {
    const tells = state === "closed" || (state === "waiting" && (this.wasOpen || !this.link.last));
    const last = tells ? { code, reason, at: Date.now() } : this.link.last;
    const failing = state === "waiting" ? !this.wasOpen : state === "connecting" && this.link.failing; // the last attempt did not connect
    if (state === "open" || tells) this.wasOpen = state === "open";
    this.handover.update(roleOf(state, code), state === "open");
    this.set({ link: { state, code, reason, retryAt: retryInMs >= 0 ? Date.now() + retryInMs : 0, last, failing } });
  }

  onConnected(c) {
    welcome(this.me, c);
    this.personal.assign(this.me.user);
    adoptLinkEndings(this.personal, this.client); // an older page may be open in another tab
    this.set({ node: c.node, settings: c.config, clockAhead: this.client.serverTime() - Date.now(), radius: c.config.radius_m, readAt: Date.now() });
    this.watchFar();
    this.emit("connected", c);
  }

  onAllowed(allowed) {
    this.set({ allowed: allowed ?? this.allowed });
    if (allowed?.position.state === "withheld") this.emit("withheld");
  }

  onError(e) {
    if (e.code === "storage") this.emit("say", `This browser’s storage is ${e.temporary ? "slow" : "not working"}.`, { more: "Your location may be delayed. Keep this page open while a choice is waiting" });
    else if (e.room) this.onFullRoom(e.room);
    else if (!e.temporary && e.code !== "unauthorized") this.emit("say", e.message);
  }

  // No message tells of a new friend whether they are online.
  onMe({ friends, name }) {
    if (friends && this.me.kept) {
      this.me.name = name || this.me.user;
      this.personal.set("name", name);
    }
    if (friends && [...friends.values()].some((f) => f.state === undefined)) this.lookAround();
    this.emit("change");
  }

  onRequest(user) {
    this.emit("say", `${this.nameOf(user)} sent you a friend request.`, { user });
  }

  onFriend({ user, op }) {
    const name = this.nameOf(user);
    this.emit("say", op === "accepted" ? `${name} is now your friend.` : `${name} is no longer your friend.`, { user });
  }

  onView(change) {
    this.places.apply(change, Boolean(this.settings?.far));
    const at = Date.now();
    for (const [user, since] of this.fresh) if (at - since > freshMs) this.fresh.delete(user);
    for (const item of change.entered) {
      this.gone.delete(item.user);
      if (!change.full) this.fresh.set(item.user, at);
    }
    // A new radius is answered with a whole new view: who is not in it is too far.
    const outside = change.full && this.resizing;
    if (change.full) this.resizing = false;
    for (const g of change.gone) if (outside && g.reason === "replaced") g.reason = "away";
    this.noteGone(change.gone);
    this.emit("view", change);
    this.emit("change");
  }

  noteGone(all) {
    for (const g of all) {
      this.gone.delete(g.user);
      // Whom I hide from has not gone anywhere: the tab of friends has them.
      if (g.reason !== "hidden") this.gone.set(g.user, { ...g, at: Date.now() });
    }
    while (this.gone.size > mostGone) this.gone.delete(this.gone.keys().next().value);
  }

  onFar(change) {
    this.places.apply(change, Boolean(this.settings?.far));
    this.noteGone(change.gone);
    this.emit("far", change);
    this.emit("change");
  }

  onRoom({ event, room, reason }) {
    if (event === "ending") this.emit("say", `${this.client.rooms.get(room)?.name || "Your room"} ends within 5 minutes.`);
    if (event === "state" && this.fullRooms.delete(room)) {
      if (this.fullRooms.size === 0 && this.roomEnd === roomFull) this.roomEnd = "";
      this.emit("say", `You have entered ${this.client.rooms.get(room)?.name || "the room"}.`);
    }
    if (event === "closed" && !(reason === "too_many" && this.fullRooms.has(room))) {
      this.fullRooms.delete(room);
      this.roomEnd = roomEndText(reason, this.lastRooms.get(room)?.name);
      this.emit("say", this.roomEnd);
    }
    if (event === "positions") return;
    this.lastRooms = new Map(this.client.rooms);
    this.emit("change");
  }

  // The server repeats this after each reconnect.
  onFullRoom(room) {
    if (this.fullRooms.has(room)) return;
    this.fullRooms.add(room);
    this.set({ roomEnd: roomFull });
    this.emit("say", roomFull);
  }

  isFresh(user) {
    return Date.now() - (this.fresh.get(user) ?? 0) < freshMs;
  }

  async setRadius(metres) {
    const before = this.radius;
    this.set({ radius: metres });
    this.resizing = true;
    try {
      await this.client.setRadius(metres);
    } catch (e) {
      this.resizing = false;
      this.set({ radius: before });
      this.emit("say", e.message);
    }
  }

  /** One friend operation. Says what came of it; true if it was done. */
  async friend(op, user, name = this.nameOf(user)) {
    // Choices announces a removal or a block, which may be confirmed long after this call.
    const done = { request: `Friend request sent to ${name}.`, accept: `${name} is now your friend.`, decline: `Friend request from ${name} declined.`,
      unblock: `${name} is unblocked.` }[op];
    if (op === "block") this.greetings.forgetText(this.greetings.of(user)?.id ?? user);
    try {
      await this.awake().friend(op, user);
    } catch (e) {
      this.choices.report(e);
      return false;
    }
    if (done) this.emit("say", done);
    this.emit("change");
    return true;
  }

  /** No frame tells of friends who are not shown, so their state is read when the user looks. */
  lookAgain() {
    if (this.link.state === "open" && Date.now() - this.readAt > outdatedMs) this.lookAround();
  }

  /** Reads anew which friends are online, and when the others were last seen. */
  async refresh() {
    await this.client.refresh();
    this.set({ readAt: Date.now() });
  }

  /** How I share with a friend, "" = with everyone: {mode, until, then}. Undefined until the server has told. */
  shareWith(user) {
    return user ? this.mine.friends?.get(user)?.share : this.mine.share;
  }

  /** What the user last asked for, confirmed or not. Only controls show this. */
  wanted(user) {
    return this.chosen.get(user) ?? this.choices.shares(user).at(-1) ?? this.shareWith(user);
  }

  /**
   * Shares so from now on; until by this device's clock or as the server gave it, 0 = no end;
   * then = the mode after it. The server's `me` message says what came of it.
   * @param {string} user @param {string} mode @param {number} [until] @param {string} [then]
   */
  async share(user, mode, until = 0, then = undefined) {
    const was = this.wanted(user);
    const share = { ...(user ? { user } : {}), mode, ...(until ? { until, then } : {}) };
    if (was) this.shareTaps.note(user, was, share);
    this.chosen.set(user, share);
    if (user && mode === "none" && was?.mode !== "none") this.set({ parting: { user, name: this.nameOf(user), hidesInRooms: true } });
    const client = this.awake();
    let off;
    const told = new Promise((resolve) => (off = client.on("me", resolve)));
    try {
      await client.share(share);
      await Promise.race([told, new Promise((wake) => setTimeout(wake, tellMs))]); // until then the old one would be drawn
    } catch (e) {
      this.choices.report(e);
    }
    off();
    if (this.chosen.get(user) === share) this.chosen.delete(user);
    this.emit("change");
  }

  /** Makes me a ghost, or seen again as before: the server knows what I shared, for all devices. */
  hide(on) {
    if (on) return this.share("", "none");
    // While the hide waits, the server's share is still an earlier one.
    const { share } = this.mine;
    const before = [share, ...this.choices.shares("")].findLast(({ mode }) => mode !== "none")?.mode ?? share.then;
    return this.share("", before === "area" ? "area" : "exact");
  }
}
