// The sharer's side of follow links: the button, the bar that shows while one is active, and their list.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { hasEndedLink } from "./choices.js";
import { publicLink } from "./config.js";
import { Copyable, useRequest } from "./controls.js";
import { html } from "./html.js";
import { addressOf, forgetAddress, keepAddress } from "./linkaddresses.js";
import { Unconfirmed } from "./unconfirmed.js";
import "./links.css";

/** @import { FollowLink } from "../../sdk/js/kith.js" */
/** @import { Message, Outcome } from "./choices.js" */
/** @import { FieldEvent, Live } from "./types.js" */

/** How often the viewers of active links are counted. */
const pollMs = 10_000;
const hourS = 3600;
/** @type {[number, string][]} */
const lifetimes = [[hourS / 4, "15 minutes"], [hourS, "1 hour"], [8 * hourS, "8 hours"], [24 * hourS, "24 hours"], [168 * hourS, "7 days"]];

/** "45 s", "59 min", "7 h 20 min" or "6 d 23 h". @param {number} ms */
export function timeLeft(ms) {
  if (ms < 59_500) return `${Math.max(0, Math.round(ms / 1000))} s`;
  const minutes = Math.round(ms / 60_000);
  /** @type {[number, string][]} */
  const parts = [[Math.floor(minutes / 1440), "d"], [Math.floor(minutes / 60) % 24, "h"], [minutes < 1440 ? minutes % 60 : 0, "min"]];
  return parts.filter(([n]) => n > 0).map((part) => part.join(" ")).join(" ");
}

/** The user's active links, including those of other devices. @param {Live} live */
function useLinks(live) {
  const [all, setAll] = useState(/** @type {FollowLink[]} */ ([]));
  const latest = useRef(0);
  const [failed, setFailed] = useState(false);
  const read = async () => {
    if (live.me.guest) return;
    const mine = ++latest.current;
    const links = await live.call("GET", "me/links").then(async (answer) => (await answer.json()).links).catch(() => null);
    if (mine !== latest.current) return;
    setFailed(!links);
    if (links) setAll(links);
  };
  /** Applies a change that the server has confirmed, since the next reading may fail. @param {(all: FollowLink[]) => FollowLink[]} change */
  const apply = (change) => {
    setAll(change);
    read();
  };
  const active = all.filter(({ until }) => until > live.now()).map((link) => ({ ...link, name: link.name || "Unnamed link" }));
  const online = live.link.state === "open";
  useEffect(() => {
    if (online) read();
    return live.client.on("links", read);
  }, [live.client, online]);
  const polls = online ? active.length > 0 || failed : live.replaced; // a replaced tab is told of no change
  useEffect(() => {
    if (!polls) return;
    const timer = setInterval(() => document.hidden || read(), pollMs);
    return () => clearInterval(timer);
  }, [polls]);
  return { active, apply };
}

/** Opens the share sheet, and reports whether the link was passed on. @param {string} url */
async function share(url) {
  try {
    await navigator.share({ text: "Follow my live location:", url });
    return true;
  } catch {
    return false; // there is no sheet, or it was refused or dismissed
  }
}

/** The first numbered name that no link has. @param {FollowLink[]} links */
function freeName(links) {
  let n = 1;
  while (links.some(({ name }) => name === `Link ${n}`)) n++;
  return `Link ${n}`;
}

/** Returns the button for the map, the bar for the panel, the active links, each with a name, and the function that ends one. @param {Live} live */
export function useFollowLinks(live) {
  const { active, apply } = useLinks(live);
  const [open, setOpen] = useState(false);
  const { run, busy, error } = useRequest();
  /** @param {number} for_s @param {string} [typed] */
  const create = (for_s, typed) => busy || run(async () => {
    const name = typed || freeName(active);
    const answer = await live.call("POST", "me/links", { body: { for_s, name } }).catch((e) => {
      setOpen(true);
      throw e;
    });
    const { id, url, until } = await answer.json();
    keepAddress(live, { id, url: publicLink(url), until });
    apply((all) => [...all.filter((link) => link.id !== id), { id, name, until, watching: 0 }]);
    share(publicLink(url)).then((shared) => shared || setOpen(true));
  });
  /** @param {string} id */
  const end = async (id) => {
    await live.awake().endLink(id).catch((error) => error.code === "not_found" || live.choices.report(error));
  };
  /** The answer may come long after the call, or after a reload. @param {Outcome} outcome */
  const onOutcome = (outcome) => {
    if (!hasEndedLink(outcome)) return;
    const { link: id = "" } = outcome.message;
    const hasFocus = Boolean(document.activeElement?.closest("#links, #links-on"));
    const remains = active.some((link) => link.id !== id);
    forgetAddress(live, id);
    apply((all) => all.filter((link) => link.id !== id));
    if (!remains) setOpen(false);
    if (hasFocus) document.getElementById(open && remains ? "links-done" : "panel")?.focus(); // the pressed button disappears
  };
  useLayoutEffect(() => live.on("choice", onOutcome));
  const button = !live.me.guest && html`<button class="float share-link" id="share-link" onClick=${() => create(hourS)}>
      <svg viewBox="0 0 24 24" aria-hidden="true"><path d="M12 15V3M8 7l4-4 4 4M7 11H5v10h14V11h-2" /></svg>Share a 1-hour link<span class="hidden"> to your live location</span></button>
    ${open && html`<${List} live=${live} links=${active} error=${error} onCreate=${create} onEnd=${end} onClose=${() => setOpen(false)} />`}`;
  return { active, end, button, bar: active.length > 0 && html`<${Bar} live=${live} links=${active} onOpen=${() => setOpen(true)} onEnd=${end} />` };
}

/** @param {Live} live @param {FollowLink[]} links */
function facts(live, links) {
  const watching = links.reduce((n, link) => n + link.watching, 0);
  return `${timeLeft(Math.max(...links.map(({ until }) => until)) - live.now())} left · ${watching || "nobody"} watching`;
}

/** @param {{live: Live, links: FollowLink[], onOpen: () => void, onEnd: (id: string) => void}} props */
function Bar({ live, links, onOpen, onEnd }) {
  const one = links.length === 1;
  const isEnding = live.choices.overdue.some(({ type }) => type === "link");
  const hidden = links.every(({ id }) => live.allowed?.links.get(id)?.mode === "none");
  return html`<div class="bar" id="links-on">
    <span class="who"><b>${one ? "Your link is active" : `${links.length} links are active`}</b><span>${facts(live, links)}${hidden && " · you are hidden"}${isEnding && " · waiting to end"}</span></span>
    <button class="plain" id="links-view" onClick=${onOpen}>View<span class="hidden"> links</span></button>
    ${one && html`<button class="plain" id="link-end" onClick=${() => onEnd(links[0].id)}>End<span class="hidden"> link</span></button>`}</div>`;
}

/** @type {Record<string, string>} by what the user allows everyone */
const audience = {
  exact: "Anyone with a link sees your name and your latest location until the link ends. They need no account.",
  area: "Anyone with a link sees your name and your area until the link ends. They need no account.",
  none: "Your location is hidden, so a link shows only your name until you share again.",
};

/**
 * @param {{live: Live, links: FollowLink[], error: string,
 *   onCreate: (seconds: number, name: string) => void, onEnd: (id: string) => void, onClose: () => void}} props
 */
function List({ live, links, error, onCreate, onEnd, onClose }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const [seconds, setSeconds] = useState(8 * hourS);
  const [name, setName] = useState("");
  useLayoutEffect(() => dialog.current?.showModal(), []);
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    onCreate(seconds, name.trim());
    setName("");
  };
  return html`<dialog ref=${dialog} id="links" class="stack" aria-labelledby="links-title" onClose=${onClose}>
    <h2 id="links-title">Your live links</h2>
    <p class="sub">${audience[live.allowed?.friends.mode ?? "exact"]}</p>
    <p class="wrong" role="alert">${error}</p>
    <ul class="stack">${links.toReversed().map((link) => html`<${Entry} key=${link.id} live=${live} link=${link} onEnd=${onEnd} />`)}</ul>
    <form class="field" onSubmit=${submit}><label for="link-name">Name of a new link (only you see it)</label>
      <input id="link-name" maxlength="64" autocomplete="off" placeholder=${freeName(links)} value=${name} onInput=${(/** @type {FieldEvent} */ e) => setName(e.currentTarget.value)} />
      <div class="inline"><select id="link-lifetime" aria-label="Duration of a new link" value=${seconds} onChange=${(/** @type {FieldEvent} */ e) => setSeconds(Number(e.currentTarget.value))}>
        ${lifetimes.map(([s, label]) => html`<option key=${s} value=${s}>For ${label}</option>`)}</select>
        <button class="plain" id="link-new">New link</button></div></form>
    <div class="buttons"><button class="primary" id="links-done" onClick=${() => dialog.current?.close()}>Done</button></div>
  </dialog>`;
}

/** @param {{live: Live, link: FollowLink, onEnd: (id: string) => void}} props */
function Entry({ live, link, onEnd }) {
  const url = addressOf(live, link.id);
  return html`<li class="stack" data-link=${link.id}>
    <span class="who"><bdi class="name">${link.name}</bdi><span class="sub">${facts(live, [link])}</span>
      <${Unconfirmed} live=${live} about=${(/** @type {Message} */ message) => message.link === link.id} /></span>
    ${url ? html`<${Copyable} label="Link" value=${url} />` : html`<p class="sub">This browser does not have its address. To pass it on, create a new link.</p>`}
    <div class="buttons">${url && "share" in navigator && html`<button class="plain" onClick=${() => share(url)}>Share</button>`}
      <button class="danger" onClick=${() => onEnd(link.id)}>End link<span class="hidden"> ${link.name}</span></button></div></li>`;
}
