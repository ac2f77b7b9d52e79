// Who this tab is. A person is the user that a token is for, its `sub`. An address
// says nothing about who somebody is, and a token that came by a link is used only
// once the person has agreed to it: with somebody else's token this person's next
// places would go to that other account. docs/design/privacy.md has the reasons.
import { config } from "./config.js";

const key = "kith.me";

/** For so long the page waits for a node that has just been started, ms. */
const patience = 15_000;

/** The people that a node in dev mode offers: [{user, name, token, lat, lng}]. */
export async function personas() {
  if (!config.dev) return [];
  for (const began = performance.now(); ; ) {
    const answer = await fetch("./dev/personas.json", { cache: "no-store" });
    if (answer.ok) return answer.json();
    if (answer.status !== 503 || performance.now() - began > patience) return [];
    await new Promise((wake) => setTimeout(wake, 500)); // they are still being made
  }
}

/** What a user's id looks like, also for the pattern of an input. */
export const idPattern = "[A-Za-z0-9._~@\\|+:='\\-]{1,128}";
const isID = new RegExp(`^${idPattern}$`);

/** The user that a token is for, or "" if it is no token. The server checks it. */
export function userOf(token) {
  try {
    const body = token.trim().split(".")[1].replace(/-/g, "+").replace(/_/g, "/");
    const { sub } = JSON.parse(atob(body));
    return typeof sub === "string" && isID.test(sub) ? sub : "";
  } catch {
    return "";
  }
}

/** What the address asks for, {user, token}, or null. It leaves the address bar and the history at once. */
export function takeLink() {
  const said = new URLSearchParams(location.hash.slice(1));
  if (!said.has("token") && !said.has("user")) return null;
  history.replaceState(null, "", location.pathname);
  // A + that was not escaped arrives as a blank, which no id has.
  return { user: said.get("user")?.replaceAll(" ", "+") ?? "", token: said.get("token")?.trim() ?? "" };
}

/**
 * What to do about a link, null = there is none: {me} = be that person, null = ask
 * who it is; {ask} = a token, about whose person to ask first. Nothing is asked where the
 * node itself hands the token to everybody who opens its page, nor where this tab has
 * the token already. broken: the link has a token that cannot be read.
 */
export function follow(link, offered) {
  const before = sessionStorage.getItem(key) ?? "";
  const user = link?.token ? userOf(link.token) : link?.user;
  const known = offered.find((p) => p.user === user);
  if (known) return { me: person(known.token, offered) };
  if (user && link.token && link.token !== before) return { ask: link.token };
  return { me: userOf(before) ? person(before, offered) : null, broken: Boolean(link?.token && !user) };
}

/** The person that a token is for: {user, name, token, at}; at = where a person of the demo starts. */
export function person(token, offered) {
  const user = userOf(token);
  const known = offered.find((p) => p.user === user);
  return { user, name: known?.name || user, token, at: place(known) };
}

/** Keeps a token for a reload of this tab. */
export const remember = (token) => sessionStorage.setItem(key, token);

/** Forgets the token of this tab. */
export const forget = () => sessionStorage.removeItem(key);

const place = (p) => (p && Number.isFinite(p.lat) && Number.isFinite(p.lng) ? { lat: p.lat, lng: p.lng } : null);
