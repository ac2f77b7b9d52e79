// The JavaScript client of Kith. README.md says how to use it, docs/clients.md
// which rules it follows.

import { apiURL, meURL, userOf } from "./address.js";
import { Allowed } from "./allowed.js";
import { within } from "./clock.js";
import { Commands } from "./commands.js";
import { KithError, temporaryError } from "./errors.js";
import { Handlers, watchPage } from "./events.js";
import { Fallback } from "./fallback.js";
import { FarFriends } from "./far.js";
import { callAPI } from "./http.js";
import { Me, eventsOf } from "./me.js";
import { withDefaults } from "./options.js";
import { Outbox } from "./outbox.js";
import { PeopleLoader } from "./people.js";
import { Reporter } from "./reporter.js";
import { NOT_CONNECTED, Requests } from "./requests.js";
import { Rooms } from "./rooms.js";
import { ANOTHER, Abandoned, Pauses, judge } from "./rules.js";
import { ServerTime } from "./servertime.js";
import { signOut, signedOut } from "./signout.js";
import { LOST, Socket } from "./socket.js";
import { SOSCalls } from "./sos.js";
import { indexedDBStorage } from "./storage.js";
import { Store } from "./store.js";
import { Strangers } from "./strangers.js";
import { Timers } from "./timers.js";
import { getToken } from "./token.js";
import { upload } from "./upload.js";
import { View } from "./view.js";

export { KithError, indexedDBStorage, upload };

const EXPIRED = 4002;
const REPLACED = 4003;
const DEFAULT_PING_S = 25;
const BACKLOG = 10; // fixes

/** One device of one user: one connection, which comes back by itself. */
export class KithClient extends Commands {
  #opt;
  #clock;
  #times;
  #pauses;
  #time = new ServerTime();
  #store;
  #outbox;
  #reporter;
  #fallback;
  #people;
  #unwatch;
  #view;
  #far;
  #background = false;
  #serverBackground = false; // what the hello said of it
  #pingMs = 0;
  #me = new Me((now) => this.#onMe(now));
  #rooms = new Rooms(
    () => this.#user,
    (room) => (this.#outbox.leaves(room) ? Promise.reject(temporaryError(...NOT_CONNECTED)) : this.#ask({ type: "room", op: "join", room, rooms: true })),
    (message) => this.#emit("room", message),
  );
  #guest; // the token of a guest, once an invite has been taken
  #strangers = new Strangers((now) => this.#emit("strangers", now));
  #allowed = new Allowed(this.#time, (now) => this.#emit("allowed", now));
  #sos = new SOSCalls((now) => this.#emit("sosCalls", now));
  #handlers = new Handlers();
  #emit = (event, value) => this.#handlers.emit(event, value);
  #requests;

  #state = "idle";
  #life = 0; // rises with each attempt and each end: what was awaited meanwhile is late
  #socket = null;
  #token;
  #expired = null; // the token that was refused as such
  #user; // whose fixes are kept; known from the first token or `connected` on
  #identifying; // the last wait for a token
  #signOut; // its result, once signOut() has been called
  #session;
  #radius; // that the server knows
  #askedAt = 0; // when the hello went out
  #connectedAt = 0;
  #retryAt = 0;
  #abandoned;
  #asked = false; // the pause is the server's wish
  #last = {}; // code and reason of the last end
  #timers;

  constructor(options) {
    const pause = (ms) => new Promise((resolve) => this.#clock.setTimeout(resolve, ms));
    super({ request: (message) => this.#request(message), call: (...args) => this.#call(...args), pause });
    const { clock, random, times } = (this.#opt = withDefaults(options));
    this.#clock = clock;
    this.#timers = new Timers(clock);
    this.#times = times;
    this.#pauses = new Pauses(this.#times, random);
    this.#abandoned = new Abandoned(this.#times.stable, () => clock.now());
    this.#view = new View(clock);
    this.#far = new FarFriends(new View(clock), { send: (on) => this.#ask({ type: "far", on }), later: (ms, fn) => this.#timers.after("far", ms, fn) });
    this.#requests = new Requests(clock, this.#times, temporaryError);
    this.#people = new PeopleLoader({ me: this.#me, opt: this.#opt, timers: this.#timers, life: () => this.#life, http: (url) => this.#http(url), failed: (error) => this.#emit("error", error) });
    this.#makeQueues();
    if (options.user) this.#identify(options.user);
  }

  #makeQueues() {
    const parts = { clock: this.#clock, times: this.#times, time: this.#time, requests: this.#requests, send: (frame) => this.#socket.send(frame), flush: () => this.#reporter.flush() };
    this.#store = new Store(this.#opt.storage, {
      device: this.#opt.device,
      clock: this.#clock,
      limit: this.#times.storage,
      running: () => this.#requests.started,
      loaded: (contents, first) => {
        this.#reporter.restore(contents, first);
        this.#outbox.restore(contents.choices);
        this.#reporter.flush();
      },
      release: () => this.#outbox.release(),
      failed: (error) => this.#emit("error", error),
    });
    this.#outbox = new Outbox({
      ...parts,
      journal: this.#store.journal,
      remove: (path) => (this.#guest === undefined ? this.#http(apiURL(this.#opt.url, path), { method: "DELETE" }) : Promise.reject(new KithError("not_found", "Guests have no links."))),
      silent: () => this.#ended(LOST, "the server did not answer a choice", true),
      left: (event) => this.#onChoice(event),
      changed: (choices) => this.#emit("choices", choices),
    });
    this.#reporter = new Reporter({ ...parts, store: this.#store, outbox: this.#outbox, pending: (size) => this.#emit("pending", size) }, this.#opt);
    this.#fallback = new Fallback({
      ...parts, client: this, opt: this.#opt, store: this.#store, outbox: this.#outbox, buffer: this.#reporter.buffer,
      token: async (refused) => this.#guest === undefined && (refused ? this.#freshToken(true) : (this.#token ?? this.#identifying)),
      adopt: (user) => (this.#identify(user), !this.#isAnother(user)),
      sent: (token) => this.#opt.people && this.#people.load((url) => callAPI(this.#opt.fetch, url, token)).catch(() => {}),
    });
  }

  get state() {
    return this.#state;
  }

  get view() {
    return this.#view;
  }

  /** Friends beyond the radius; see watchFar(). */
  get far() {
    return this.#far.view;
  }

  /** The user's own settings, how others are shown, and with the option `people` everybody to do with the user. */
  get me() {
    return this.#me.now;
  }

  /** The rooms that the user is in, by id. */
  get rooms() {
    return this.#rooms.now;
  }

  /** Who is near and no friend. */
  get strangers() {
    return this.#strangers.now;
  }

  /** With the option `allowed`: what the user allows others to see; undefined until this connection has told it. */
  get allowed() {
    return this.#allowed.now;
  }

  /** The SOS calls that are on, by user, including the user's own. */
  get sosCalls() {
    return this.#sos.now;
  }

  /** The protective choices that wait for the server, oldest first. */
  get choices() {
    return this.#outbox.now;
  }

  /** The user, once known. */
  get user() {
    return this.#user;
  }

  /** How many fixes are not acknowledged. */
  get pending() {
    return this.#reporter.buffer.size;
  }

  /** How many fixes found no room in the buffer. */
  get dropped() {
    return this.#reporter.buffer.dropped;
  }

  /** When something last came from the server; 0 = there is no connection. */
  get heard() {
    return this.#socket?.heard ?? 0;
  }

  /** The entry of `allowed` that applies to a friend. */
  allowedFor(user) {
    return this.#allowed.of(user);
  }

  /** Connects, and keeps connected until close(). */
  start() {
    if (this.#signOut || (this.#state !== "idle" && this.#state !== "closed")) return;
    this.#expired = null;
    this.#requests.start();
    this.#store.start();
    this.#unwatch = watchPage(this.#opt.page, this.#stirred, () => this.#reporter.flush());
    void this.#connect();
  }

  /** Ends the connection. Resolves once what is unacknowledged is stored. */
  async close() {
    // Its hello may reach the server after that of the next connection.
    if (this.#state === "connecting" && this.#socket?.sent > 0) this.#abandoned.add();
    if (this.#state !== "closed") this.#stop(1000, "closed by the application");
    if (this.#user === undefined && this.#store.journal.unsaved) await this.#awaitToken();
    await this.#store.close();
  }

  /** Ends the client for good, deletes what it has stored, and resolves with what was not sent. */
  signOut() {
    const stop = async () => {
      if (this.#state !== "closed") this.#stop(1000, "the user signed out");
      if (this.#user === undefined) await this.#awaitToken();
    };
    const parts = { client: this, reporter: this.#reporter, outbox: this.#outbox, store: this.#store, clock: this.#clock, limit: this.#times.request, stop };
    return (this.#signOut ??= Promise.resolve(parts).then(signOut));
  }

  /** The server's clock, as far as it is known. */
  serverTime() {
    return this.#clock.now() + (this.#time.ahead ?? 0);
  }

  /** Calls fn with each event of that name; returns what ends that. */
  on(event, fn) {
    return this.#handlers.add(event, fn);
  }

  /** Queues one position report and returns its seq, or 0 if it only repeats the last; see setBackground(). */
  fix(given) {
    if (this.#signOut) return 0;
    this.#socket?.checkClock();
    const seq = this.#reporter.fix(given, this.#background && !this.#sos.now.has(this.#user));
    this.#retryIfDue();
    return seq;
  }

  /** Says that the device has not moved. Without a connection it says nothing later. */
  still() {
    if (!this.#signOut) this.#reporter.still();
  }

  /** Sends no more stills until the next fix() or still(), so that the position goes stale. */
  pauseStills() {
    this.#reporter.pauseStills();
  }

  /** Sees as far as that from now on, also over later connections. */
  async setRadius(metres) {
    if (this.#signOut) throw signedOut();
    if (this.#state === "open") {
      await this.#ask({ type: "radius", radius_m: metres });
      this.#radius = metres;
    }
    this.#opt.radius_m = metres;
  }

  /** Says whether nobody looks at the map, also for later connections. In the background no positions arrive. */
  setBackground(on = true) {
    if (Boolean(on) === this.#background) return;
    this.#background = Boolean(on);
    if (this.#state === "open") this.#tellView();
    if (!on) this.#stirred({ type: "foreground" });
  }

  /** Starts or stops watching friends beyond the radius, also on later connections. */
  watchFar(on = true) {
    return this.#signOut ? Promise.reject(signedOut()) : this.#far.watch(Boolean(on));
  }

  /** One operation on a room. Resolves with what the answer says: room, n, invite, url. */
  async room(op, fields = {}) {
    return this.#rooms.call({ ...fields, type: "room", op }, (frame) => this.#request(frame), this.#state === "open");
  }

  /** With the option `people`: reads them anew, for what no message tells, as who has come online. */
  async refresh() {
    if (this.#state !== "open" && this.#opt.people) await this.#requests.connection().catch(() => {});
    if (this.#state === "open" && this.#opt.people) await this.#people.read();
  }

  // The life of a connection.

  async #connect() {
    const life = ++this.#life;
    this.#time.look(this.#clock.now());
    this.#setState({ state: "connecting" });
    let token;
    try {
      token = await (this.#identifying = this.#freshToken());
    } catch (error) {
      if (life !== this.#life) return;
      this.#emit("error", error);
      return this.#ended(LOST, error.message);
    }
    if (life !== this.#life) return;
    if (token === this.#expired) return this.#ended(EXPIRED, "the token has expired, and the token function returned no new one");
    const user = userOf(token);
    // Not even connected: that alone would end the other user's own connection.
    if (this.#isAnother(user)) return this.#stop(...ANOTHER);
    if (this.#token === undefined && this.#user !== undefined) this.#fallback.ownToken = token; // the option `user` names its owner
    this.#token = token;
    if (user !== undefined) this.#identify(user);
    else if (token.invite && this.#user === undefined) this.#store.disown();
    try {
      this.#socket = new Socket(this.#opt.url, {
        WebSocket: this.#opt.WebSocket,
        clock: this.#clock,
        times: this.#times,
        opened: () => this.#hello(),
        frame: (message) => this.#frame(message),
        probe: () => this.#ask({ type: "token", token: this.#token }).catch(() => {}),
        ended: (...how) => this.#ended(...how),
      });
    } catch (error) {
      this.#stop(0, error.message); // the URL, or mixed content: it will not get better
    }
  }

  async #freshToken(refused = this.#expired !== null) {
    if (this.#guest !== undefined && this.#guest !== this.#expired) return this.#guest;
    return getToken(() => (refused ? this.#opt.token({ refused }) : this.#opt.token()), this.#times.token, this.#clock);
  }

  #hello() {
    const { device, radius_m, ack_delay_ms, ping_s, self, allowed } = this.#opt;
    const view = (this.#serverBackground = this.#background) ? false : undefined;
    this.#radius = radius_m;
    this.#askedAt = this.#clock.now();
    const who = typeof this.#token === "string" ? { token: this.#token } : this.#token;
    this.#socket.send({ type: "connect", ...who, device, radius_m, ack_delay_ms, ping_s, view, self: self || undefined, allowed: allowed || undefined, rooms: true, absent_events: true, short_events: true });
  }

  #tellView() {
    this.#ask({ type: "view", on: !this.#background }).catch((error) => error.temporary && this.#state === "open" && this.#timers.after("view", this.#times.repeat, () => this.#tellView()));
  }

  #isAnother(user) {
    return user !== undefined && this.#user !== undefined && this.#user !== user;
  }

  #identify(user) {
    if (this.#user !== undefined) return;
    this.#user = user;
    this.#store.identify(user);
  }

  // Only a token that was asked for while the client ran says whose queue this is: a later one may be the next user's.
  async #awaitToken() {
    const user = userOf(await within(this.#identifying, this.#times.storage, this.#clock, "the token function").catch(() => {}));
    if (user !== undefined) this.#identify(user);
  }

  // In the background, React Native delivers fixes and calls, but runs no timers.
  #retryIfDue() {
    if (this.#state !== "waiting" || this.#clock.now() < this.#retryAt) return;
    this.#timers.cancel("retry");
    void this.#connect();
  }

  #ended(code, reason, gaveUp = false) {
    const now = this.#clock.now();
    const lasted = this.#connectedAt === 0 ? 0 : Math.max(now - this.#connectedAt, 1);
    this.#hangUp();
    const byItself = code === REPLACED && this.#abandoned.take();
    if (gaveUp) this.#abandoned.add();
    const verdict = byItself ? "backoff" : judge(code);
    if (verdict === "stop") return this.#stop(code, reason);
    if (verdict === "token") this.#expired = this.#token;
    const { ms, asked } = this.#pauses.next(lasted, verdict === "at once");
    this.#asked = asked;
    this.#last = { code, reason };
    this.#wait(ms);
  }

  #wait(ms) {
    this.#retryAt = this.#clock.now() + ms;
    this.#timers.after("retry", ms, () => void this.#connect());
    this.#setState({ state: "waiting", ...this.#last, retryInMs: ms });
  }

  #stop(code, reason) {
    this.#hangUp({ forGood: true });
    this.#requests.stop();
    this.#outbox.stop();
    this.#unwatch = void this.#unwatch?.();
    this.#setState({ state: "closed", code, reason });
  }

  // Ends what belongs to the connection.
  #hangUp({ forGood = false } = {}) {
    this.#life++;
    this.#timers.cancelAll();
    this.#reporter.end(this.heard, forGood);
    this.#socket?.close();
    this.#socket = null;
    this.#connectedAt = 0;
    this.#outbox.interrupt();
    this.#requests.interrupt();
  }

  // What the server says.

  #frame(message) {
    this.#sos.apply(message);
    switch (message.type) {
      case "connected":
        return this.#onConnected(message);
      case "friends":
        return this.#view.apply(message);
      case "far":
        return this.#far.apply(message);
      case "self":
        return this.#emit("self", message.position ?? null);
      case "allowed":
        return this.#allowed.apply(message);
      case "me":
      case "people":
        for (const [event, value] of eventsOf(message)) this.#emit(event, value);
        return this.#me.apply(message);
      case "strangers":
        this.#time.note(message.until);
        return this.#strangers.apply(message);
      case "ack":
        this.#reporter.acked(message.seq);
        return this.#emit("ack", message);
      case "room":
        this.#time.note(message.until);
        return this.#rooms.apply(message);
      case "ok":
        return this.#outbox.answer(message.id, undefined, message) || this.#requests.settle(message.id, undefined, message);
      case "error":
        return this.#onError(message);
      case "ping":
        return this.#onPing();
      case "expiring":
        return void this.#renew();
      case "drain":
        this.#pauses.suggest(message.retry_after_ms);
    }
    if (["request", "friend", "drain", "place", "sos", "offers"].includes(message.type)) this.#emit(message.type, message);
  }

  #onConnected(message) {
    if (this.#state === "open") return;
    const { user, session, share, name = "", color = "", config, token } = message;
    if (this.#isAnother(user)) return this.#stop(...ANOTHER);
    this.#expired = null;
    if (token !== undefined) this.#token = this.#guest = token;
    this.#fallback.ownToken = this.#token;
    this.#connectedAt = this.#clock.now();
    const { now = this.#connectedAt } = message;
    this.#time.measure(now, this.#askedAt, this.#connectedAt);
    this.#identify(user);
    this.#pingMs = (config?.ping_s ?? DEFAULT_PING_S) * 1000;
    // A map that is looked at must not freeze for long. But a probe would wait behind a backlog on a slow uplink.
    const patient = () => this.#background || this.pending > BACKLOG;
    this.#socket.watch(() => this.#times.ping ?? (patient() ? this.#pingMs : Math.min(this.#pingMs, DEFAULT_PING_S * 1000)));
    this.#reporter.begin(message);
    this.#view.begin();
    // Somebody else's memory: until there is a fix it says nothing of who is near.
    if (session !== this.#session && !this.#reporter.locates && this.#view.size > 0) this.#view.clear();
    this.#session = session;
    this.#strangers.forget();
    this.#setState({ state: "open" });
    if (this.#background !== this.#serverBackground) this.#tellView();
    this.#far.begin(config?.far === true);
    this.#emit("connected", message);
    this.#me.apply({ share, name, color });
    this.#rooms.begin();
    if (this.#state === "open") this.#outbox.begin(); // a handler may have closed the client
    if (this.#opt.people) void this.#people.read();
    const wanted = this.#opt.radius_m; // changed since the hello?
    if (wanted !== this.#radius) this.setRadius(wanted).catch((error) => this.#emit("error", error));
    void this.#reporter.prepare();
  }

  #onMe(now) {
    for (const { share } of [...(now.friends?.values() ?? []), now]) this.#time.note(share?.until);
    this.#emit("me", now);
  }

  #onChoice(event) {
    if (event.message.type === "room") this.#rooms.settled(event.message, event.state === "confirmed");
    if (event.message.type === "sos" && event.state === "confirmed" && this.#state !== "open") {
      this.#fallback.following = true;
      this.#sos.assume(this.#user, this.serverTime());
    }
    this.#emit("choice", event);
  }

  // A still that is due before the next ping answers this one, which saves waking the radio for it.
  #onPing() {
    const before = this.#socket.sent;
    this.#reporter.sendStillIfDue(this.#pingMs);
    if (this.#socket?.sent === before) this.#socket.send({ type: "pong" });
    void this.#reporter.peek();
  }

  #onError(message) {
    const { code, field, temporary, id, seq, room } = message;
    const error = new KithError(code, message.message, { field, temporary, seq, room });
    if (this.#state === "connecting") {
      this.#emit("error", error);
      if (field === "radius_m" && this.#opt.radius_m !== undefined) {
        this.#opt.radius_m = undefined; // better the server's radius than no connection
        this.#hello();
      } else if (!temporary && code !== "unauthorized") this.#stop(0, message.message);
      return;
    }
    if (!this.#outbox.answer(id, error) && !this.#requests.settle(id, error)) this.#emit("error", error);
    if (seq !== undefined && !this.#reporter.refused(seq, temporary)) this.#ended(LOST, "a resent fix was temporarily refused");
  }

  /** An HTTP request, once there is a connection; see Transport in commands.js. */
  async #call(method, path, body, ordered = false) {
    if (this.#signOut) throw signedOut();
    if (ordered || this.#state !== "open") await this.#requests.connection(ordered);
    return this.#http((Array.isArray(path) ? meURL : apiURL)(this.#opt.url, path), { method, body });
  }

  async #http(url, request) {
    if (this.#state !== "open") throw new KithError(...NOT_CONNECTED, { temporary: true });
    return callAPI(this.#opt.fetch, url, this.#token, { ...request, renew: () => this.#renewRefused() });
  }

  // The token expired while the application was suspended.
  async #renewRefused() {
    if (this.#guest !== undefined) return undefined;
    const token = await this.#freshToken(true);
    const user = userOf(token);
    if (typeof token !== "string" || this.#isAnother(user) || this.#state === "closed" || this.#signOut) return undefined;
    const accepted = this.#useToken(token).then(() => true, () => false);
    // The server refuses another user's token on the socket, which is the only check of one that cannot be read.
    return user !== undefined || (await accepted) ? token : undefined;
  }

  async #renew() {
    const life = this.#life;
    try {
      const token = await this.#freshToken();
      if (life === this.#life) await this.#useToken(token);
    } catch (error) {
      if (life === this.#life) this.#emit("error", error);
    }
  }

  async #useToken(token) {
    await this.#ask({ type: "token", token });
    this.#token = token;
  }

  // What is sent.

  #ask(frame) {
    if (this.#state !== "open") return Promise.reject(temporaryError(...NOT_CONNECTED));
    return this.#requests.ask((id) => this.#socket.send({ ...frame, id }));
  }

  /** A request of the application. Unlike #ask, it waits while the client is connecting. */
  #request(frame) {
    if (this.#signOut) return Promise.reject(signedOut());
    this.#retryIfDue();
    if (frame.type === "sos" && !frame.on) this.#fallback.following = false;
    return this.#outbox.request(frame);
  }

  // The network or the page has come or gone: look now instead of later.
  #stirred = (event) => {
    if (event.type === "visibilitychange" && this.#opt.page.document.visibilityState === "hidden") return;
    if (this.#state === "open") return this.#socket.check();
    if (this.#state !== "waiting" || this.#asked || event.type === "offline") return;
    this.#timers.cancel("retry");
    this.#wait(this.#pauses.next(this.#times.stable).ms); // as after a first failure
  };

  #setState(change) {
    this.#state = change.state;
    const forgotten = this.#allowed.forget(); // each change of state ends or begins a connection
    this.#emit("state", { code: undefined, reason: undefined, retryInMs: undefined, ...change });
    if (forgotten) this.#emit("allowed", undefined);
  }
}
