// The types for strangers. kith.d.ts exports them.

/** How the user appears to strangers. During an opt-in, an omitted `card` or `linger` keeps its value. */
export interface OptIn {
  /** Seconds, up to a day; absent = an hour. */
  for_s?: number;
  /** The alias. */
  name?: string;
  /** A JSON object of up to 512 bytes, shown in the user's entry. */
  card?: Record<string, unknown>;
  /** Keeps the user listed at their last cell while offline. */
  linger?: boolean;
  /** Only its members see each other. The token's `kith_pools`, or the user's invite, must list it. Absent = the last pool, until a day after that opt-in; without one, a member of pools is refused. "" = the public. */
  pool?: string;
}

/** Somebody nearby who is not a friend. Their position is known only to a cell. */
export interface Stranger {
  /** For this user alone. It changes about daily, and is accepted for 48 hours. */
  id: string;
  /** The alias, if any. */
  name?: string;
  /** Written by the stranger: check its types, and do not treat it as markup. */
  card?: Record<string, unknown>;
  /** Kilometres. With cells of 4,000 m, only "<5" and "5-8" occur. */
  bucket: "<1" | "1-2" | "2-5" | "<5" | "5-8";
  /** Within what time they last reported. */
  seen: "10m" | "1h" | "today";
}

/** A snapshot: a change makes a new one. `name`, `card`, `linger` and `pool` are the user's own. */
export interface Strangers extends Readonly<Omit<OptIn, "for_s">> {
  /** Whether the user has opted in. */
  readonly on: boolean;
  /** "ok", or why the user sees nobody. With "limit", "lingering" or "unavailable", others may still see the user. */
  readonly status?: "ok" | "off" | "no_fix" | "rough" | "hidden" | "limit" | "lingering" | "unavailable";
  /** Why the status is "unavailable". The server tries again at `next`. With "no_fix", "unconfirmed" asks for another fix, at least 5 s after the last. */
  readonly cause?: "database" | "timeout" | "settings" | "unconfirmed";
  /** The nearest first. */
  readonly near: readonly Stranger[];
  /** A cell with fewer people shows nobody. */
  readonly min_people?: number;
  /** The side of a cell, in metres; absent = 1000. */
  readonly cell_m?: number;
  /** Unix milliseconds of the next change. */
  readonly next?: number;
  /** Unix milliseconds when it ends by itself. */
  readonly until?: number;
}

export interface StrangersPage extends Omit<Strangers, "on"> {
  /** The cursor of the next page. Only within a pool, and absent on the last page. */
  readonly more?: string;
}

/** The user's side of a conversation. One that the other person has declined or blocked looks like one that nobody answers. */
export interface Greeting {
  id: string;
  /** Whether the user began it. Its sender can write again only after an answer. */
  sent: boolean;
  /** The other person's alias at the time of the greeting; "" = none. */
  name: string;
  /** Written by the other person: check its types, and do not treat it as markup. */
  card?: Record<string, unknown>;
  state: "open" | "accepted";
  /** The friend, once it is accepted. */
  user?: string;
  /** The end of the opt-in in which the user sent or received it. Absent once that opt-in is over. */
  opt_in_until?: number;
  /** Oldest first, at most 50. The text of the first may be empty. */
  messages: { mine: boolean; text: string; ts: number }[];
}

export interface GreetingsPage {
  /** Newest first. A reply does not change the order. */
  greetings: Greeting[];
  /** The cursor of the next page; absent on the last. */
  next?: string;
  /** With "opt_in", the share with a match ends with the user's opt-in, unless the user changes it. */
  match_share: "lasting" | "opt_in";
  /** Whether the server allows replies. */
  replies: boolean;
}

export interface StrangerBlock {
  /** Identifies the block, not the person. */
  id: string;
  /** The alias at the time of the block. */
  name?: string;
  /** Unix milliseconds. */
  created: number;
}
