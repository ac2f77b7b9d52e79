// Introductions: choosing friends for one, the friend requests that the user is offered, and introducing a friend.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { config } from "./config.js";
import { useRequest } from "./controls.js";
import { html } from "./html.js";
import { Ticks } from "./ticks.js";

/** @import { Live } from "./types.js" */
/** @typedef {{user: string, name?: string}} Person */

/** The server's limit for an invite, and for the open introductions from one friend. */
export const most = 20;

/** The user's friends, except one. @param {Live} live @param {string} [except] @returns {Person[]} */
export const friendsOf = (live, except) => [...(live.mine.friends?.keys() ?? [])].filter((user) => user !== except).map((user) => ({ user, name: live.nameOf(user) }));

/** @param {Live} live @param {string} name */
export const hasFriendNamed = (live, name) => friendsOf(live).some((friend) => friend.name?.toLowerCase() === name.trim().toLowerCase());

/**
 * A checkbox for each person. Returns the ticked users, and the element.
 * @param {Person[]} people @param {boolean} ticked their state at first @param {string} legend
 * @returns {[string[], unknown]}
 */
export function useTicks(people, ticked, legend) {
  const [choices, setChoices] = useState(/** @type {Map<string, boolean>} */ (new Map()));
  const chosen = people.map(({ user }) => user).filter((user) => choices.get(user) ?? ticked);
  /** @param {string} user @param {boolean} on */
  const tick = (user, on) => setChoices(new Map(choices).set(user, on));
  return [chosen, people.length > 0 && html`<fieldset class="alerts ticks"><legend>${legend}</legend>
    <${Ticks} label=${legend} people=${people} chosen=${new Set(chosen)} limit=${most} onTick=${tick} /></fieldset>`];
}

/** Loads the friend requests that the user is offered. @param {Live} live */
export function useIntroductions(live) {
  const [all, setAll] = useState(/** @type {(Person & {via: string})[]} */ ([]));
  const reads = useRef(0);
  const read = async () => {
    const own = ++reads.current;
    try {
      const { introductions } = await (await live.call("GET", "me/introductions")).json();
      if (own === reads.current) setAll(introductions);
    } catch {
      // The next connection reads them again.
    }
  };
  const online = Boolean(config.introduce) && live.link.state === "open" && !live.me.guest;
  useEffect(() => {
    if (!online) return;
    read();
    return live.client.on("introductions", read);
  }, [online, live.client]);
  const { friends, requests, asked, blocked } = live.mine;
  const open = all.filter(({ user, via }) => friends?.has(via) && ![friends, requests, asked, blocked].some((list) => list?.has(user)));
  useEffect(() => void (online && all.length > 0 && open.length < all.length && read()), [open.length]);
  return { open, read };
}

/** @param {{live: Live, introductions: ReturnType<typeof useIntroductions>}} props */
export function Introductions({ live, introductions: { open, read } }) {
  const { busy, error, run } = useRequest();
  /** The buttons disappear, so the focus moves to the list. @param {() => Promise<unknown>} action */
  const answer = (action) => run(async () => {
    await action().finally(read);
    document.getElementById("tab-panel")?.focus({ preventScroll: true });
  });
  // Anybody may take any name, so the id is shown if a friend has the same one.
  return html`${open.map(({ user, name = user, via }) => html`<div class="card introduction" key=${user} data-user=${user}>
      <p><b><bdi>${live.nameOf(via)}</bdi> introduces <bdi>${name}</bdi>.</b></p>
      <p class="sub">If <bdi>${hasFriendNamed(live, name) ? user : name}</bdi> accepts your friend request, you see each other’s location.</p>
      <div class="buttons"><button class="primary" disabled=${busy} onClick=${() => answer(() => live.friend("request", user, name))}>Send request<span class="hidden"> to ${name}</span></button>
        <button class="plain" disabled=${busy} onClick=${() => answer(() => live.call("DELETE", `me/introductions/${encodeURIComponent(user)}`))}>Dismiss<span class="hidden"> ${name}</span></button></div></div>`)}
    ${error && html`<p class="hint wrong" role="alert">${error}</p>`}`;
}

/** The button on a friend's card. @param {{live: Live, user: string}} props */
export function Introduce({ live, user }) {
  const [open, setOpen] = useState(false);
  if (!config.introduce || (live.mine.friends?.size ?? 0) < 2) return null;
  return html`<div class="buttons"><button class="plain" onClick=${() => setOpen(true)}>Introduce to a friend…</button></div>
    ${open && html`<${IntroduceDialog} live=${live} user=${user} onClose=${() => setOpen(false)} />`}`;
}

/** @param {{live: Live, user: string, onClose: () => void}} props */
function IntroduceDialog({ live, user, onClose }) {
  const name = live.nameOf(user);
  const [chosen, ticks] = useTicks(friendsOf(live, user), false, `Introduce ${name} to:`);
  const { busy, error, run } = useRequest();
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const send = () => run(async () => {
    for (const other of chosen) await live.call("POST", "me/introductions", { body: { a: user, b: other } });
    live.emit("say", `${name} was introduced to ${chosen.map((other) => live.nameOf(other)).join(", ")}.`);
    dialog.current?.close();
  });
  return html`<dialog ref=${dialog} id="introduce" aria-label=${`Introduce ${name}`} onClose=${onClose}>${ticks}
    <p class="sub">${name} sees their names, and can send each a friend request. Nobody sees a location before both have agreed.</p>
    <p class="wrong" role="alert">${error}</p>
    <div class="buttons"><button onClick=${() => dialog.current?.close()}>Cancel</button>
      <button class="primary" disabled=${busy || chosen.length === 0} onClick=${send}>Introduce</button></div></dialog>`;
}
