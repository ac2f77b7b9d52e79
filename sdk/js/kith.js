// The JavaScript client of Kith. README.md says how to use it, docs/clients.md
// which rules it follows.

import { meURL, socketURL, userOf } from "./address.js";
import { Buffer, fixOf } from "./buffer.js";
import { CLOCK, aheadBy, within } from "./clock.js";
import { Commands } from "./commands.js";
import { identify } from "./device.js";
import { Handlers } from "./events.js";
import { FarFriends } from "./far.js";
import { callAPI } from "./http.js";
import { Me } from "./me.js";
import { Pacer } from "./pacer.js";
import { NOT_CONNECTED, Requests } from "./requests.js";
import { RestFilter } from "./rest.js";
import { Rooms } from "./rooms.js";
import { KithError, Pauses, TIMES, checkRanges, judge } from "./rules.js";
import { LOST, Socket } from "./socket.js";
import { SOSCalls } from "./sos.js";
import { Journal, indexedDBStorage } from "./storage.js";
import { Stills } from "./stills.js";
import { Strangers } from "./strangers.js";
import { Timers } from "./timers.js";
import { getToken } from "./token.js";
import { View } from "./view.js";

export { KithError, indexedDBStorage };

const EXPIRED = 4002;
const REPLACED = 4003;
const DEFAULT_PING_S = 25;
const DEFAULT_FIX_S = 30;
const BACKLOG = 10; // fixes
const ANOTHER = [0, "the token belongs to another user; create a separate client for that user"];

const temporaryError = (code, message) => new KithError(code, message, { temporary: true });

/** One device of one user: one connection, which comes back by itself. */
export class KithClient extends Commands {
  #opt;
  #clock;
  #times;
  #pauses;
  #pacer;
  #journal;
  #buffer;
  #view;
  #far;
  #stills;
  #filter = new RestFilter();
  #background = false;
  #serverBackground = false; // what the hello said of it
  #pingMs = 0;
  #me = new Me((now) => this.#emit("me", now));
  #rooms = new Rooms(
    () => this.#user,
    (room) => this.#ask({ type: "room", op: "join", room }),
    (message) => this.#emit("room", message),
  );
  #guest; // the token of a guest, once an invite has been taken
  #strangers = new Strangers((now) => this.#emit("strangers", now));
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
  #ready = false; // what an earlier run left is there
  #session;
  #radius; // that the server knows
  #askedAt = 0; // when the hello went out
  #connectedAt = 0;
  #retryAt = 0;
  #gaveUpAt = -Infinity;
  #maxFrame = 65_536;
  #still = false;
  #toldIn; // the session that knows where the device is
  #staleMs = 600_000; // an older fix tells the server nothing of that
  #asked = false; // the pause is the server's wish
  #last = {}; // code and reason of the last end
  #timers;

  constructor(options) {
    super({ request: (message) => this.#request(message), call: (method, path, body) => this.#call(method, path, body) });
    const { url, token, radius_m, ack_delay_ms, ping_s = 300, people = false, self = false, WebSocket = globalThis.WebSocket } = options;
    const { fetch = (...args) => globalThis.fetch(...args) } = options;
    if (typeof token !== "function") throw new TypeError("token must be a function that returns a token");
    if (typeof WebSocket !== "function") throw new TypeError("WebSocket is not available; pass an implementation in the WebSocket option");
    checkRanges(options);
    const { clock = CLOCK, random = Math.random, page = globalThis, buffer = 10_000, perS = 4, stills = true, times } = options;
    const { device, storage } = identify(options, page);
    this.#opt = { url: socketURL(url), token, device, radius_m, ack_delay_ms, ping_s, people, self, WebSocket, fetch, page };
    this.#clock = clock;
    this.#timers = new Timers(clock);
    this.#times = { ...TIMES, ...times };
    this.#pauses = new Pauses(this.#times, random);
    this.#pacer = new Pacer(perS, () => clock.now());
    this.#journal = new Journal(storage, 4 * buffer, (error) => this.#emit("error", new KithError("storage", error?.message ?? String(error))));
    this.#buffer = new Buffer(buffer, this.#journal);
    this.#view = new View(clock);
    this.#far = new FarFriends(new View(clock), { send: (on) => this.#ask({ type: "far", on }), later: (ms, fn) => this.#timers.after("far", ms, fn) });
    this.#requests = new Requests(clock, this.#times, temporaryError);
    if (stills) this.#stills = new Stills(clock, page, () => this.#rest());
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

  /** The SOS calls that are on, by user, including the user's own. */
  get sosCalls() {
    return this.#sos.now;
  }

  /** The user, once known. */
  get user() {
    return this.#user;
  }

  /** How many fixes are not acknowledged. */
  get pending() {
    return this.#buffer.size;
  }

  /** How many fixes found no room in the buffer. */
  get dropped() {
    return this.#buffer.dropped;
  }

  /** When something last came from the server; 0 = there is no connection. */
  get heard() {
    return this.#socket?.heard ?? 0;
  }

  /** Connects, and keeps connected until close(). */
  start() {
    if (this.#state !== "idle" && this.#state !== "closed") return;
    this.#expired = null;
    this.#requests.start();
    this.#listen("addEventListener");
    void this.#connect();
  }

  /** Ends the connection. Resolves once what is unacknowledged is stored. */
  async close() {
    if (this.#state !== "closed") this.#stop(1000, "closed by the application");
    await this.#stored();
  }

  /** Calls fn with each event of that name; returns what ends that. */
  on(event, fn) {
    return this.#handlers.add(event, fn);
  }

  /** Queues one position report and returns its seq, or 0 if it only repeats the last; see setBackground(). */
  fix(given) {
    const known = this.#state === "open" && this.#toldIn === this.#session;
    const allowed = this.#background && known && this.#stills !== undefined && !this.#sos.now.has(this.#user);
    if (this.#filter.skips(fixOf(given, 0, this.#clock.now()), allowed)) {
      this.#stills.confirmed();
      return 0;
    }
    const seq = this.#report(given);
    this.#stills?.reported(true);
    return seq;
  }

  /** Says that the device has not moved. Without a connection it says nothing later. */
  still() {
    this.#rest();
    this.#stills?.reported(false);
  }

  /** Sends no more stills until the next fix() or still(), so that the position goes stale. */
  pauseStills() {
    this.#stills?.pause();
  }

  /** Sees as far as that from now on, also over later connections. */
  async setRadius(metres) {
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
    return this.#far.watch(Boolean(on));
  }

  /** One operation on a room. Resolves with what the answer says: room, n, invite, url. */
  async room(op, fields = {}) {
    const { type, id, ...said } = await this.#request({ ...fields, type: "room", op });
    if (op === "leave") this.#rooms.leave(fields.room);
    return said;
  }

  /** With the option `people`: reads them anew, for what no message tells, as who has come online. */
  async refresh() {
    if (this.#state !== "open" && this.#opt.people) await this.#requests.connection().catch(() => {});
    if (this.#state === "open" && this.#opt.people) await this.#readPeople();
  }

  // The life of a connection.

  async #connect() {
    const life = ++this.#life;
    this.#setState({ state: "connecting" });
    let token;
    try {
      token = await this.#freshToken();
    } catch (error) {
      if (life !== this.#life) return;
      this.#emit("error", error);
      return this.#ended(LOST, error.message);
    }
    if (life !== this.#life) return;
    if (token === this.#expired) return this.#ended(EXPIRED, "the token has expired, and the token function returned no new one");
    this.#token = token;
    const user = userOf(token);
    // Not even connected: that alone would end the other user's own connection.
    if (this.#isAnother(user)) return this.#stop(...ANOTHER);
    if (user !== undefined) void this.#restore(user);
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

  async #freshToken() {
    if (this.#guest !== undefined && this.#guest !== this.#expired) return this.#guest;
    return getToken(() => (this.#expired === null ? this.#opt.token() : this.#opt.token({ refused: true })), this.#times.token, this.#clock);
  }

  #hello() {
    const { device, radius_m, ack_delay_ms, ping_s, self } = this.#opt;
    const view = (this.#serverBackground = this.#background) ? false : undefined;
    this.#radius = radius_m;
    this.#askedAt = this.#clock.now();
    const who = typeof this.#token === "string" ? { token: this.#token } : this.#token;
    this.#socket.send({ type: "connect", ...who, device, radius_m, ack_delay_ms, ping_s, view, self: self || undefined });
  }

  // An older server answers unknown_type, and keeps sending views.
  #tellView() {
    this.#ask({ type: "view", on: !this.#background }).catch((error) => error.temporary && this.#state === "open" && this.#timers.after("view", this.#times.repeat, () => this.#tellView()));
  }

  #isAnother(user) {
    return user !== undefined && this.#user !== undefined && this.#user !== user;
  }

  async #restore(user) {
    if (this.#user !== undefined) return;
    this.#user = user;
    const device = this.#opt.device;
    try {
      this.#buffer.restore(await within(this.#journal.load(user, device), this.#times.storage, this.#clock, "the storage"));
      this.#journal.begin(user, device);
    } catch (error) {
      this.#journal.fail(error);
    }
    this.#ready = true;
    this.#pendingChanged();
    void this.#begin();
  }

  #ended(code, reason, gaveUp = false) {
    const now = this.#clock.now();
    const lasted = this.#connectedAt === 0 ? 0 : Math.max(now - this.#connectedAt, 1);
    this.#hangUp();
    // The network may deliver the hello of a connection that was given up late, and
    // the server then takes that one for the newer. It can happen once for each.
    const byItself = code === REPLACED && now - this.#gaveUpAt < this.#times.stable;
    if (gaveUp) this.#gaveUpAt = now;
    else if (byItself) this.#gaveUpAt = -Infinity;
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
    this.#hangUp();
    this.#requests.stop();
    this.#listen("removeEventListener");
    this.#setState({ state: "closed", code, reason });
  }

  // Ends what belongs to the connection.
  #hangUp() {
    this.#life++;
    this.#timers.cancelAll();
    this.#socket?.close();
    this.#socket = null;
    this.#stills?.end();
    this.#connectedAt = 0;
    this.#still = false;
    this.#buffer.rewind();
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
      case "me":
      case "people":
        return this.#me.apply(message);
      case "strangers":
        return this.#strangers.apply(message);
      case "ack":
        return this.#onAck(message);
      case "room":
        return this.#rooms.apply(message);
      case "ok":
        return this.#requests.settle(message.id, undefined, message);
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
    this.#connectedAt = this.#clock.now();
    const { now = this.#connectedAt } = message;
    this.#buffer.ahead = aheadBy(now, this.#askedAt, this.#connectedAt, this.#buffer.ahead);
    this.#maxFrame = config?.max_frame_bytes ?? this.#maxFrame;
    this.#pingMs = (config?.ping_s ?? DEFAULT_PING_S) * 1000;
    this.#staleMs = (config?.stale_s ?? 600) * 1000;
    // A map that is looked at must not freeze for long. But a probe would wait behind a backlog on a slow uplink.
    const patient = () => this.#background || this.#buffer.size > BACKLOG;
    this.#socket.watch(() => this.#times.ping ?? (patient() ? this.#pingMs : Math.min(this.#pingMs, DEFAULT_PING_S * 1000)));
    this.#stills?.begin((config?.fix_s ?? DEFAULT_FIX_S) * 1000, this.#staleMs);
    this.#view.begin();
    if (this.#ready) this.#buffer.remind(now - this.#staleMs);
    // Somebody else's memory: until there is a fix it says nothing of who is near.
    if (session !== this.#session && this.#buffer.size === 0 && this.#view.size > 0) this.#view.clear();
    this.#session = session;
    this.#strangers.forget();
    this.#setState({ state: "open" });
    if (this.#background !== this.#serverBackground) this.#tellView();
    this.#far.begin(config?.far === true);
    this.#emit("connected", message);
    this.#me.apply({ share, name, color });
    this.#rooms.begin();
    if (this.#state === "open") this.#requests.release(); // a handler may have closed the client
    if (this.#opt.people) void this.#readPeople();
    const wanted = this.#opt.radius_m; // changed since the hello?
    if (wanted !== this.#radius) this.setRadius(wanted).catch((error) => this.#emit("error", error));
    if (this.#ready) void this.#begin();
    else void this.#restore(user);
  }

  async #begin() {
    if (this.#state !== "open") return;
    if (this.#buffer.repeats || this.#buffer.uncorrected) {
      // A new seq or ts is stored before it is used. Otherwise a page that ends in between
      // comes back with the old one, and both may end up in history.
      this.#buffer.repeat(this.#clock.now());
      this.#buffer.correct(this.#clock.now());
      this.#ready = false;
      await this.#stored();
      this.#ready = true;
    }
    this.#flush();
  }

  async #stored() {
    try {
      await within(this.#journal.flushed(), this.#times.storage, this.#clock, "the storage");
    } catch (error) {
      this.#journal.fail(error);
    }
  }

  #serverNow() {
    return this.#clock.now() + (this.#buffer.ahead ?? 0);
  }

  // A still that is due before the next ping answers this one, which saves waking the radio for it.
  #onPing() {
    const before = this.#socket.sent;
    this.#stills?.sendIfDue(this.#pingMs);
    if (this.#socket?.sent === before) this.#socket.send({ type: "pong" });
  }

  #onAck(message) {
    if (this.#buffer.acked(message.seq)) {
      if (this.#buffer.newestAt > this.#serverNow() - this.#staleMs) this.#toldIn = this.#session;
      this.#pendingChanged();
    }
    this.#emit("ack", message);
  }

  #onError(message) {
    const { code, field, temporary, id, seq } = message;
    const error = new KithError(code, message.message, { field, temporary, seq });
    if (this.#state === "connecting") {
      this.#emit("error", error);
      if (field === "radius_m" && this.#opt.radius_m !== undefined) {
        this.#opt.radius_m = undefined; // better the server's radius than no connection
        this.#hello();
      } else if (!temporary && code !== "unauthorized") this.#stop(0, message.message);
      return;
    }
    if (!this.#requests.settle(id, error)) this.#emit("error", error);
    if (seq === undefined) return;
    if (!this.#buffer.refused(seq, temporary)) return this.#ended(LOST, "a resent fix was temporarily refused");
    this.#pendingChanged();
    if (this.#buffer.repeats) this.#timers.after("repeat", this.#times.repeat, () => void this.#begin());
  }

  async #readPeople() {
    const life = this.#life;
    const readPage = async (cursor) => (await this.#http(meURL(this.#opt.url, [], cursor))).json();
    try {
      await this.#me.read((cursor) => within(readPage(cursor), this.#times.request, this.#clock, "the request"));
    } catch (error) {
      if (life !== this.#life) return;
      this.#emit("error", new KithError("people", `could not load friends, requests and blocks: ${error?.message ?? error}`, { temporary: true }));
      this.#timers.after("people", this.#times.request, () => void this.#readPeople());
    }
  }

  /** A call below /v1/me, once there is a connection. */
  async #call(method, path, body) {
    if (this.#state !== "open") await this.#requests.connection();
    return this.#http(meURL(this.#opt.url, path), { method, body });
  }

  async #http(url, request) {
    if (this.#state !== "open") throw new KithError(...NOT_CONNECTED, { temporary: true });
    return callAPI(this.#opt.fetch, url, this.#token, request);
  }

  async #renew() {
    const life = this.#life;
    try {
      const token = await this.#freshToken();
      if (life !== this.#life) return;
      await this.#ask({ type: "token", token });
      this.#token = token;
    } catch (error) {
      if (life === this.#life) this.#emit("error", error);
    }
  }

  // What is sent.

  #report(given) {
    const { seq } = this.#buffer.add(given, this.#clock.now());
    this.#pendingChanged();
    this.#flush();
    // In the background, React Native delivers fixes but runs no timers.
    if (this.#state === "waiting" && this.#clock.now() >= this.#retryAt) {
      this.#timers.cancel("retry");
      void this.#connect();
    }
    return seq;
  }

  #rest() {
    const place = this.#toldIn === this.#session ? null : this.#buffer.place;
    if (this.#state === "open" && place !== null) return void this.#report(place);
    this.#still = this.#state === "open";
    this.#flush();
  }

  #flush() {
    // Queued requests go first: one of them may hide the user.
    if (!this.#requests.released || !this.#ready) return;
    if (this.#buffer.uncorrected) return void this.#begin();
    while (this.#buffer.unsent) {
      const { text, n } = this.#buffer.frame(this.#maxFrame);
      const wait = this.#pacer.admit(n);
      if (wait > 0) return this.#timers.after("flush", wait, () => this.#flush());
      this.#buffer.sent(n);
      this.#socket.send(text);
    }
    if (!this.#still) return;
    const wait = this.#pacer.admit(0);
    if (wait > 0) return this.#timers.after("flush", wait, () => this.#flush());
    this.#still = false;
    this.#socket.send({ type: "still" });
  }

  #ask(frame) {
    if (this.#state !== "open") return Promise.reject(temporaryError(...NOT_CONNECTED));
    return this.#requests.ask((id) => this.#socket.send({ ...frame, id }));
  }

  /** A request of the application. Unlike #ask, it waits while the client is connecting. */
  #request(frame) {
    return this.#requests.queue((id) => this.#socket.send({ ...frame, id }));
  }

  #listen(how) {
    const { page } = this.#opt;
    if (typeof page?.[how] === "function") for (const name of ["online", "offline"]) page[how](name, this.#stirred);
    if (page?.document) page.document[how]("visibilitychange", this.#stirred);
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
    this.#emit("state", { code: undefined, reason: undefined, retryInMs: undefined, ...change });
  }

  #pendingChanged() {
    this.#emit("pending", this.#buffer.size);
  }
}
