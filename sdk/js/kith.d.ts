import type { GreetingsPage, OptIn, StrangerBlock, Strangers, StrangersPage } from "./discovery.js";
import type { FollowLink, NewFollowLink } from "./links.js";

export * from "./discovery.js";
export * from "./links.js";

/** The type of a global where the environment declares it, as the DOM library does. */
type Global<Name extends string, Otherwise> = typeof globalThis extends Record<Name, infer T> ? T : Otherwise;

/** Degrees, metres, m/s, unix milliseconds; null and NaN are "not known", except of lat and lng. */
export interface FixInput {
  lat: number;
  lng: number;
  /** Radius of 68 %, metres. */
  acc?: number | null;
  /** Metres. */
  alt?: number | null;
  /** m/s. */
  speed?: number | null;
  /** Degrees from north. */
  heading?: number | null;
  /** 0 to 1. */
  battery?: number | null;
  /** Unix milliseconds by the device's clock, which the client corrects, or satellite time; absent = now. */
  ts?: number;
  /** A program made this position up. */
  mock?: boolean;
}

/** A fix as it is sent and stored. */
export interface Fix {
  seq: number;
  lat: number;
  lng: number;
  ts: number;
  acc?: number;
  alt?: number;
  speed?: number;
  heading?: number;
  battery?: number;
  mock?: true;
  /** Only where it is stored: it was never sent, and ts is by the device's clock. */
  uncorrected?: true;
  /** Only with `uncorrected`: when it was reported, by the device's clock. Its ts may then be satellite time. */
  called?: number;
  /** Only with `uncorrected`: it shows whether the device's clock was set before or after the report. */
  clock?: { at: number; since: number; leapt: number; ahead?: number };
}

/** A friend who is near. */
export interface Near {
  user: string;
  lat: number;
  lng: number;
  ts: number;
  acc?: number;
  distance_m: number;
  bearing_deg: number;
  speed?: number;
  heading?: number;
  battery?: number;
  state: "live" | "idle";
  precision: "exact" | "area";
  /** True only in the message that tells of the entering. */
  entered?: boolean;
}

/** The user's own position as the server has it, whichever device reported it. */
export interface Self extends Pick<Near, "lat" | "lng" | "ts" | "acc" | "speed" | "heading" | "battery" | "state"> {
  /** The leading device. */
  device?: string;
  /** It is this client's. */
  this_device: boolean;
  mock: boolean;
  /** Unix milliseconds at which it becomes stale without another report. */
  until: number;
}

/** The result of all the user's own rules for a friend, a room or a follow link. */
export interface Allowance {
  readonly mode: "exact" | "area" | "none";
  /** Unix milliseconds at which `mode` next changes by itself; absent = never. */
  readonly until?: number;
  /** The mode from `until` on. */
  readonly then?: "exact" | "area" | "none";
}

export interface FriendAllowance extends Allowance {
  readonly user: string;
  readonly match?: boolean;
}

/** Whether those who are allowed a position get one. */
export interface PositionStatus {
  /** "withheld": it is fresh, but somebody gets less of it than they are allowed, usually until the next report. */
  readonly state: "none" | "stale" | "withheld" | "current";
  /** The leading device. */
  readonly device?: string;
  /** It is this client's. Absent with "none". */
  readonly this_device?: boolean;
}

/** What the user allows others to see. Other people's settings, presence and distance do not count. */
export interface Allowed {
  /** For each friend who is not among `exceptions`. */
  readonly friends: Allowance;
  /** By user: the friends who get something else, and the matches who get anything now or later. */
  readonly exceptions: ReadonlyMap<string, FriendAllowance>;
  readonly rooms: ReadonlyMap<string, Allowance & { readonly room: string }>;
  readonly links: ReadonlyMap<string, Allowance & { readonly link: string }>;
  readonly position: PositionStatus;
}

export interface Gone {
  user: string;
  /** "replaced": a new full view does not have the friend, and the server did not say why. */
  reason: "away" | "stale" | "offline" | "hidden" | "unfriended" | "replaced";
}

/** A friend who is not in the near view: beyond the radius, not clearly within it (see `acc`), or offline. */
export interface Far extends Omit<Near, "entered" | "state"> {
  /** "offline": the last known position, from the time `ts`. Only on servers with `presence.last_known`. */
  state: Near["state"] | "offline";
  /** Upper bound of the distance between this pin and the position last shared, in metres. It covers `acc`. */
  error_m: number;
}

export interface FarGone {
  user: string;
  /** "near": the friend is now in the near view. */
  reason: "near" | Exclude<Gone["reason"], "away">;
}

export interface ViewChange<Item = Near, Left = Gone> {
  /** The view was replaced as a whole, as after a reconnect; the lists are the difference. */
  full: boolean;
  /** Not in the view before. */
  entered: Item[];
  /** In the view before and after. */
  updated: Item[];
  gone: Left[];
}

export interface View<Item = Near, Left = Gone> extends Iterable<[string, Item]> {
  readonly size: number;
  get(user: string): Item | undefined;
  has(user: string): boolean;
  /** A Map that never changes; a new one after each change. */
  readonly snapshot: () => ReadonlyMap<string, Item>;
  /** Returns what ends the subscription. */
  subscribe(fn: (change: ViewChange<Item, Left>) => void): () => void;
}

/** How a user shares, with everyone or with one friend. Both hold, and the less revealing wins. */
export interface Share {
  mode: "exact" | "area" | "none";
  /** Unix milliseconds: by the server's clock when read, by the device's in a call; absent = it does not end. */
  until?: number;
  /** The mode from then on. Of none without an end: what was shared before it, absent = exact. */
  then?: "exact" | "area" | "none";
}

export interface MyFriend {
  user: string;
  /** How I share with them. */
  share: Share;
  /** The friendship has followed a greeting. */
  match?: true;
  /** As it was when the people were read; absent of friends who came since. */
  state?: "live" | "idle" | "stale" | "offline";
  /** Unix milliseconds; absent = not known. */
  last_seen?: number;
}

/** How somebody is shown. */
export interface Card {
  /** Absent = none: show the id. */
  name?: string;
  /** "#rrggbb"; absent = none: choose one. */
  color?: string;
}

/** A snapshot: a change makes a new one. */
export interface Me {
  /** The user's own; "" = none. */
  readonly name?: string;
  readonly color?: string;
  /** Of others, by user. Who is not in it has neither name nor colour. */
  readonly cards: ReadonlyMap<string, Card>;
  /** With everyone; absent before the first connection. */
  readonly share?: Share;
  /** Absent without the option `people`, and until they are read, as are the others. */
  readonly friends?: ReadonlyMap<string, MyFriend>;
  /** Who asked me and has no answer. */
  readonly requests?: ReadonlySet<string>;
  /** For those of `requests` that follow an introduction, the friend who made it. */
  readonly introducers?: ReadonlyMap<string, string>;
  /** Whom I asked and who has not answered. */
  readonly asked?: ReadonlySet<string>;
  readonly blocked?: ReadonlySet<string>;
  /** The pools that the user may join, from the token or from an invite; absent = none. */
  readonly pools?: readonly string[];
  /** Whether the server keeps the user's fixes. */
  readonly history?: boolean;
}

/** Where somebody in a room is; without lat and lng they do not say. */
export interface Peer {
  user: string;
  /** Absent = none: show the id. */
  name?: string;
  role: "owner" | "member" | "guest";
  lat?: number;
  lng?: number;
  ts?: number;
  acc?: number;
  speed?: number;
  heading?: number;
  battery?: number;
  state?: "live" | "idle";
  precision?: "exact" | "area";
  hidden?: true;
}

export interface RoomMessage {
  n: number;
  user: string;
  /** The name of a guest, which stays when the guest has left. */
  name?: string;
  ts: number;
  text?: string;
  data?: unknown;
}

export interface Pin { key: string; lat: number; lng: number; name?: string }

/** A room that the user is in. A snapshot: a change makes a new one. */
export interface Room {
  readonly room: string;
  readonly name: string;
  /** What the user may do there. */
  readonly role: "owner" | "member" | "guest";
  /** Unix milliseconds of its end. */
  readonly until: number;
  readonly capacity: number;
  /** With the user. */
  readonly peers: ReadonlyMap<string, Peer>;
  /** Members and guests who are offline. With `keep`, members have their last position and its `ts`. */
  readonly absent: ReadonlyMap<string, Peer>;
  /** Whether the server stores the messages and members' last positions until the room ends. */
  readonly keep: boolean;
  /** The kind of the room's actor, if it has one. */
  readonly kind?: string;
  /** Whether the user's position is off here. A change on another device shows after the next `state`. */
  readonly hidden: boolean;
  readonly pins: readonly Pin[];
  /** The last ones, oldest first. */
  readonly messages: readonly RoomMessage[];
}

/** What happened in a room; `client.rooms` has it already. docs/asyncapi.yaml lists the members. */
export interface RoomEvent {
  room: string;
  event: "state" | "peer" | "left" | "absent" | "positions" | "message" | "signal" | "pins" | "moved" | "ending" | "closed";
  [member: string]: unknown;
}

/** What the answer to an operation says. */
export interface RoomAnswer { room?: string; n?: number; invite?: string; url?: string }

/** Instead of a token: comes into a room as a guest, without an account. */
export interface Invite {
  invite: string;
  /** How the others see the guest. */
  name?: string;
}

/** A friend, or the user, has arrived at one of their own places or left it. */
export interface PlaceEvent {
  user: string;
  /** The id of the place, unique for that user. */
  place: string;
  name: string;
  event: "arrived" | "left";
  /** Unix milliseconds. */
  ts: number;
}

/** A call for help from a friend at any distance, or from the user. */
export interface SOS {
  user: string;
  on: boolean;
  /** Unix milliseconds of the position, or of the change if there is none. */
  ts: number;
  /** When it started, in Unix milliseconds. Only while it is on. */
  since?: number;
  /** Only while it is on and a position is known, as are lng and precision. */
  lat?: number;
  lng?: number;
  precision?: "exact" | "area";
  acc?: number;
  /** When it was last sent again, in Unix milliseconds. */
  pressed?: number;
  /** Only of the user's own: the friends who have seen it since it was last sent. */
  seen?: string[];
}

/** A named circle at which its owner arrives. */
export interface Place {
  id: string;
  name: string;
  lat: number;
  lng: number;
  radius_m: number;
  /** When the owner arrived, in Unix milliseconds; absent if they are not there. */
  since?: number;
}

/** A place that a friend has offered to the user. */
export interface Offer extends Place {
  from: string;
}

export type State = "idle" | "connecting" | "open" | "waiting" | "closed";

export interface StateChange {
  state: State;
  /** Of the last end, with "waiting" and "closed"; 0 = this side refused to go on. */
  code?: number;
  reason?: string;
  /** With "waiting". */
  retryInMs?: number;
}

export interface Connected {
  user: string;
  node: string;
  session: number;
  now: number;
  /** With everyone. */
  share: Share;
  config: {
    radius_m: number;
    exit_radius_m: number;
    fix_s: number;
    stale_s: number;
    ping_s: number;
    max_frame_bytes: number;
    /** Users can meet strangers here. Absent = they cannot. */
    strangers?: true;
    /** The side of the cells between which distances to strangers are measured, in metres; absent = 1000. */
    cell_m?: number;
    /** Friends are visible at any distance. Absent = only within the radius. */
    far?: true;
  };
  /** Of a guest. */
  room?: string;
  /** Of a guest: with it the same guest comes back, also in another client. */
  token?: string;
}

/** A protective choice that the server has not answered. */
export interface Choice {
  readonly key: string;
  /** The socket message, without `id`, `key` and `age_ms`. */
  readonly message: { readonly type: "share" | "friend" | "strangers" | "sos" | "room" | "link"; readonly [field: string]: unknown };
  /** When it was made, in Unix milliseconds by the device's clock. */
  readonly made: number;
}

/** A choice that no longer waits. */
export interface ChoiceEvent extends Choice {
  readonly state: "confirmed" | "refused" | "cancelled";
  /** Why it was refused. */
  readonly error?: KithError;
  /** Of a confirmed choice. The answer to an SOS counts the friends who are told. */
  readonly answer?: { friends?: number; reachable?: number };
}

export interface Events {
  /** The new `client.choices`. */
  choices: readonly Choice[];
  choice: ChoiceEvent;
  state: StateChange;
  connected: Connected;
  me: Me;
  /** With the option `self`, after each connect and on change; null = the server has no position. */
  self: Self | null;
  /** The new `client.allowed`, which is undefined when the connection has ended. */
  allowed: Allowed | undefined;
  strangers: Strangers;
  place: PlaceEvent;
  /** Repeated when the position changes, and after each connect while it is on. */
  sos: SOS;
  /** The offers of places(), or the result of links(), have changed. */
  offers: object;
  links: object;
  /** Another browser has signed in with an invite that the user created. */
  signedIn: object;
  /** The friend requests that the user is offered may have changed; GET /v1/me/introductions lists them. */
  introductions: object;
  /** These greetings were added, changed or removed. It is not repeated after a reconnect. */
  greetings: { ids: string[] };
  sosCalls: ReadonlyMap<string, SOS>;
  ack: { seq: number; next_s?: number };
  error: KithError;
  /** stranger: it is a greeting, with the sender's alias as `name`. */
  request: { user: string; stranger?: true; name?: string; text?: string; via?: string };
  friend: { user: string; op: "accepted" | "removed" };
  room: RoomEvent;
  drain: { retry_after_ms: number; reason: string };
  /** How many fixes are not acknowledged. */
  pending: number;
}

export class KithError extends Error {
  constructor(code: string, message: string, more?: { field?: string; temporary?: boolean; seq?: number; room?: string });
  /**
   * A code of the server, or of this side: "not_connected", "timeout", "too_many"
   * (requests or choices), "cancelled" (a waiting SOS), "token" (the function gave none),
   * "storage" (failed, or if temporary only slow; tried again), "people" (not read; tried again).
   */
  code: string;
  field?: string;
  /** The same may succeed later. A fix refused like this is sent again by itself. */
  temporary: boolean;
  /** Of the fix that was refused. */
  seq?: number;
  /** With "too_many" in an `error` event: a room of the user's that is full. Its `state` arrives when a seat is free. */
  room?: string;
  /** The call failed, but its choice is in `client.choices` and will be sent. */
  waiting?: true;
}

/** A JSON object that a storage keeps unchanged under its key. */
export interface StoredChoice {
  key: string;
  [field: string]: unknown;
}

/**
 * Where unacknowledged fixes and waiting choices are kept over restarts, separately for each user and device.
 * A save changes only the items that it names. Without the methods for choices, these are kept in memory.
 * With them, the user "" holds what was reported before a token was available.
 */
export interface FixStorage {
  load(user: string, device: string): Promise<{ fixes: Fix[]; seq: number }>;
  save(user: string, device: string, change: { put: Fix[]; remove: number[]; seq: number }): Promise<void>;
  /** In any order. */
  loadChoices?(user: string, device: string): Promise<StoredChoice[]>;
  saveChoices?(user: string, device: string, change: { put: StoredChoice[]; remove: string[] }): Promise<void>;
}

/** An optional addition to a FixStorage. Without it, loadChoices is called before each position is sent. */
export interface ChoiceIndex {
  /**
   * The keys of the stored choices that have a `message`, from a source that answers at once; undefined = not known.
   * While the storage cannot be read, fixes are sent only if there are none.
   */
  knownChoices?(user: string, device: string): string[] | undefined;
}

/** A storage in IndexedDB, in the database of that name. */
export function indexedDBStorage(name?: string, indexedDB?: Global<"indexedDB", object>, clock?: Clock): Required<FixStorage & ChoiceIndex>;

export interface Clock {
  /** Unix milliseconds. */
  now(): number;
  setTimeout(fn: () => void, ms: number): unknown;
  clearTimeout(timer: any): void;
}

/** Milliseconds. For tests, which run the same code at a smaller scale. */
export interface Times {
  connect: number;
  token: number;
  storage: number;
  request: number;
  repeat: number;
  slack: number;
  pong: number;
  backoff: number;
  backoffMost: number;
  stable: number;
  /** Instead of what the server says. */
  ping: number;
}

export interface Options {
  /** ws://, wss://, http:// or https://; v1/ws is added to a path that is empty or ends with a slash. */
  url: string | { readonly href: string; toString(): string };
  /** Called for each connection, and before a token ends. With `refused`, the previous one has expired: bypass any cache. */
  token: (why?: { refused: true }) => string | Invite | Promise<string | Invite>;
  /** The user whom the tokens are for. It tells whose fixes and choices these are while no token is available. */
  user?: string;
  /** 1 to 64 characters; absent = a random name, which a browser keeps for all its tabs; elsewhere "default" if there is a storage. */
  device?: string;
  /** Metres; absent = the server's. */
  radius_m?: number;
  /** Absent = IndexedDB where there is one; null = memory only. */
  storage?: (FixStorage & ChoiceIndex) | null;
  /** Of the database; absent = "kith". */
  name?: string;
  /** Fixes kept without an acknowledgement; at least 1; absent = 10 000. */
  buffer?: number;
  /** Frames with fixes a second, for long, at least 1; absent = 4, and the server's default limit is 5. */
  perS?: number;
  /** Whether the client says by itself that the device has not moved, see README.md; absent = true. */
  stills?: boolean;
  /** Whether `me` holds friends, requests and blocks too, which are read by HTTP after each connect. */
  people?: boolean;
  /** Whether `self` events are wanted. */
  self?: boolean;
  /** Whether `client.allowed` is wanted. */
  allowed?: boolean;
  /** How long the server may delay an acknowledgement, and so `pending`, to save work; 0 to 30 000; absent = 1000. */
  ack_delay_ms?: number;
  /** Seconds of silence to ask for before the server pings. Default 300; the server grants at most its gateway.max_ping. */
  ping_s?: number;
  /** For `people`; absent = the global one. */
  fetch?: Global<"fetch", (url: any, init: any) => Promise<any>>;
  /** Absent = the global one. */
  WebSocket?: new (url: string, protocol: string) => any;
  clock?: Clock;
  /** In [0, 1). */
  random?: () => number;
  /** Where online, offline and visibilitychange come from; absent = globalThis. */
  page?: any;
  times?: Partial<Times>;
}

export interface UploadOptions extends Pick<Options, "url" | "token" | "user" | "buffer" | "fetch" | "clock"> {
  /** The same as the client's. */
  device: string;
  /** It must have the methods for choices. Absent = IndexedDB. */
  storage?: FixStorage & ChoiceIndex;
  /** New fixes, oldest first. */
  fixes?: readonly FixInput[];
  /** Absent = 20 000. */
  timeout_ms?: number;
}

export interface UploadResult {
  sent: { choices: ChoiceEvent[]; fixes: number };
  refused: { choices: ChoiceEvent[]; fixes: number };
  waiting: { choices: Choice[]; fixes: number };
  /** Why something still waits, or could not be stored. */
  error?: KithError;
}

/**
 * Stores new fixes, and sends the stored choices and then the stored fixes over HTTP. It also resolves
 * without a network, and can run while a client with the same storage and device is connected.
 */
export function upload(options: UploadOptions): Promise<UploadResult>;

/** One device of one user: one connection, which comes back by itself. */
export class KithClient {
  constructor(options: Options);
  readonly state: State;
  readonly view: View;
  /** Friends beyond the radius; empty unless watchFar() is on. */
  readonly far: View<Far, FarGone>;
  /** How the user shares and is shown, who their people are, and how others are shown. */
  readonly me: Me;
  /** The rooms that the user is in, by id. Each connection enters them all again, also in a new process. */
  readonly rooms: ReadonlyMap<string, Room>;
  /** Who is near and no friend. */
  readonly strangers: Strangers;
  /** With the option `allowed`; undefined until the current connection has told it. Replaced on each change. */
  readonly allowed: Allowed | undefined;
  /** The friend's entry in `allowed.exceptions`, or else `allowed.friends`. It does not check that they are friends. */
  allowedFor(user: string): (Allowance & Partial<FriendAllowance>) | undefined;
  /** The SOS calls that are on, by user, including the user's own. Replaced on each change. */
  readonly sosCalls: ReadonlyMap<string, SOS>;
  /** The protective choices that wait for the server, oldest first. Replaced on each change. */
  readonly choices: readonly Choice[];
  /** The user, once known. */
  readonly user: string | undefined;
  /** How many fixes are not acknowledged. */
  readonly pending: number;
  /** How many fixes found no room in the buffer. */
  readonly dropped: number;
  /** When something last came from the server, unix milliseconds; 0 = there is no connection. */
  readonly heard: number;
  /** Connects, and keeps connected until close(). A second call changes nothing. Requests wait up to 20 s for the connection. */
  start(): void;
  /** Ends the connection. Resolves once what is unacknowledged is stored. */
  close(): Promise<void>;
  /**
   * Ends the client for good, and deletes its stored fixes and choices. A connected client first tries for 10 s to send
   * its choices. Resolves with the unsent choices and the number of discarded fixes.
   */
  signOut(): Promise<{ choices: Choice[]; fixes: number }>;
  /** The server's clock in Unix milliseconds; before the first connection, the device's. */
  serverTime(): number;
  /** Queues one position report and returns its seq. Throws if lat or lng is not a finite number. */
  fix(fix: FixInput): number;
  /** Says that the device has not moved, as the client does by itself. Without a connection it says nothing later. */
  still(): void;
  /** Sends no more stills until the next fix() or still(), so that the position goes stale. */
  pauseStills(): void;
  /**
   * Says whether nobody looks at the map. In the background no positions arrive, and fix() returns 0 for
   * a fix that only repeats where the device rests. In the foreground the full state arrives.
   */
  setBackground(on?: boolean): void;
  /** Sees as far as that from now on, also over later connections. */
  setRadius(metres: number): Promise<void>;
  /** Starts or stops watching far friends, also on later connections. Rejects with "unavailable" if connected without `config.far`. */
  watchFar(on?: boolean): Promise<void>;
  /** Changes how the user is shown to others; "" = none, absent = as it is. */
  setCard(card: Card): Promise<void>;
  friend(op: "request" | "accept" | "decline" | "remove" | "block" | "unblock", user: string): Promise<void>;
  /** Shows strangers nearby to the user, and the user to them, for a time (absent = an hour), by a name. */
  meetStrangers(how?: OptIn): Promise<void>;
  /** Ends that, on all devices of the user. With `end_matches`, the user also stops sharing with every match. */
  leaveStrangers(options?: { end_matches?: boolean }): Promise<void>;
  /** Asks a stranger to be friends, who gets this user's id on accepting, or blocks them. A block also takes a greeting's id. */
  stranger(op: "request" | "block", id: string): Promise<void>;
  /** Reads the first page of the list, or within a pool the page that an earlier `more` names. */
  listStrangers(cursor?: string): Promise<StrangersPage>;
  /** stranger("request", id) with a text of up to 280 characters. Success does not mean that it was delivered. */
  greetStranger(id: string, text?: string): Promise<void>;
  /** Reads the first page of the user's greetings, or the page that an earlier `next` names. */
  listGreetings(cursor?: string): Promise<GreetingsPage>;
  /**
   * Adds a message of up to 280 characters. The server stores it once for each `key`, which is random by default. After a server
   * error or a lost response, the call is repeated twice. Pass your own key if the app repeats a failed call.
   */
  replyToGreeting(id: string, text: string, key?: string): Promise<void>;
  /** Makes the user and the sender of a greeting friends who share at most an area. */
  acceptGreeting(id: string): Promise<void>;
  /** Takes a greeting off the list. Unless it was accepted, that withdraws or declines it. */
  closeGreeting(id: string): Promise<void>;
  /** Blocks and reports a stranger, a greeting by its id, a friend or the sender of a request. A failed call is not repeated. */
  reportStranger(id: string, reason: string): Promise<void>;
  strangerBlocks(): Promise<StrangerBlock[]>;
  /** Lifts a block by its id in strangerBlocks(), at most five a day. */
  unblockStranger(id: string): Promise<void>;
  /** How one friend (absent = everyone) sees this user. */
  share(share: Share & { user?: string }): Promise<void>;
  /** Starts or ends the user's SOS. Resolves with the number of friends who are told, which can be 0. */
  sos(on: boolean): Promise<number>;
  /** sos(true), which also resolves with the number of friends who are connected or have notifications. */
  sendSOS(): Promise<{ friends: number; reachable?: number }>;
  /** Tells a friend that the user has seen their SOS. */
  markSOSSeen(user: string): Promise<void>;
  /** Makes this the device whose position counts. Call it when the user asks for that. */
  takeLead(): Promise<void>;
  /** Anybody with the URL sees the user's name and latest position. `for_s` is 3,600 by default, and seven days at most. */
  createLink(options?: { for_s?: number; name?: string }): Promise<NewFollowLink>;
  links(): Promise<FollowLink[]>;
  /** A protective choice. If the link has ended already, it is refused with `not_found`. */
  endLink(id: string): Promise<void>;
  places(): Promise<{ places: Place[]; offers: Offer[] }>;
  putPlace(place: Place): Promise<void>;
  /** Offers one of the user's places to a friend, who thereby learns its position; with false, withdraws the offer. */
  offerPlace(place: string, user: string, on?: boolean): Promise<void>;
  acceptOffer(id: string): Promise<Place>;
  declineOffer(id: string): Promise<void>;
  /** One operation on a room, with its fields as docs/asyncapi.yaml has them. */
  room(
    op: "create" | "join" | "leave" | "position" | "send" | "signal" | "invite" | "revoke" | "pin" | "kick" | "close",
    fields?: Record<string, unknown>,
  ): Promise<RoomAnswer>;
  /** With the option `people`: reads them anew, for `state` and `last_seen`, which no message tells. */
  refresh(): Promise<void>;
  /** Returns what ends the subscription. */
  on<E extends keyof Events>(event: E, fn: (value: Events[E]) => void): () => void;
}
