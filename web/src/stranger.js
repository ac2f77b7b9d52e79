// One stranger: an entry of the list, or a greeting that they sent.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { config } from "./config.js";
import { useRequest } from "./controls.js";
import { aliasOf, cardOf } from "./discovery.js";
import { Avatar, useRevealed } from "./friends.js";
import { html } from "./html.js";
import { Unconfirmed } from "./unconfirmed.js";

/** @import { Stranger } from "../../sdk/js/kith.js" */
/** @import { Message } from "./choices.js" */
/** @import { FieldEvent, Live } from "./types.js" */

const ages = { "10m": "active now", "1h": "within the hour", today: "earlier today" };

/**
 * An alias with its card. The avatar's colour follows the alias, so that it says nothing about the account.
 * @param {{person: {name?: string, card?: Record<string, unknown>}, note: string, children?: unknown}} props
 */
export function Entry({ person, note, children }) {
  const { text, tags } = cardOf(person);
  return html`<${Avatar} user=${aliasOf(person)} />
    <span class="who"><span class="title"><bdi class="name">${aliasOf(person)}</bdi><span class="sub">${note}</span></span>
      ${text && html`<bdi class="about">${text}</bdi>`}
      ${tags.length > 0 && html`<span class="tags">${tags.map((tag) => html`<bdi>${tag}</bdi>`)}</span>`}${children}</span>`;
}

/** @param {{live: Live, stranger: Stranger & {left?: boolean}, open: boolean, onOpen: (stranger?: Stranger) => void}} props */
export function StrangerRow({ live, stranger, open, onOpen }) {
  const { id, name, seen, left } = stranger;
  const greeted = live.discovery.greeted.has(id);
  return html`<li ref=${useRevealed(open)} class="row stranger ${open ? "open" : ""}">
    <button class="row-head" aria-expanded=${open} onClick=${() => onOpen(open ? undefined : stranger)}>
      <${Entry} person=${stranger} note=${left ? "no longer listed" : greeted ? "greeted" : ages[seen]}><${Waiting} live=${live} id=${id} /><//></button>
    ${open && html`<div class="row-body">
      ${!greeted && html`<${GreetForm} live=${live} stranger=${stranger} />`}
      <p role="status">${greeted && "Greeting sent. If they accept, they appear under People."}</p>
      <div class="buttons"><${Protect} live=${live} id=${id} name=${name} /></div></div>`}
  </li>`;
}

/** @param {{live: Live, id: string}} props */
const Waiting = ({ live, id }) => html`<${Unconfirmed} live=${live} about=${(/** @type {Message & {stranger?: string}} */ message) => message.stranger === id} />`;

/** @param {{live: Live, stranger: Stranger}} props */
function GreetForm({ live, stranger }) {
  const [text, setText] = useState("");
  const { busy, error, run } = useRequest();
  /** @param {SubmitEvent & {currentTarget: HTMLElement}} e */
  const submit = (e) => {
    e.preventDefault();
    const head = e.currentTarget.closest("li")?.querySelector("button");
    run(async () => {
      await live.awake().greetStranger(stranger.id, text.trim());
      live.discovery.greeted.add(stranger.id);
      head?.focus(); // the form disappears
      live.emit("change");
    });
  };
  return html`<form onSubmit=${submit}>
    <div class="inline"><input id="greeting" aria-label=${`Greeting to ${aliasOf(stranger)}`} placeholder="Say hello" maxlength="280" autocomplete="off"
      value=${text} onInput=${(/** @type {FieldEvent} */ e) => setText(e.currentTarget.value)} /><button class="primary" disabled=${busy}>Greet</button></div>
    <p class="sub">They get your alias and user ID. If they accept, you become friends and see each other’s name and area.</p>
    <p class="wrong" role="alert">${error}</p>
  </form>`;
}

/** @param {{live: Live, greeting: import("./discovery.js").Request}} props */
export function Greeting({ live, greeting: { user, name, text } }) {
  const alias = aliasOf({ name });
  /** @param {"accept" | "decline"} op */
  const answer = (op) => {
    document.getElementById("tab-panel")?.focus(); // the card disappears
    live.friend(op, user, alias);
  };
  return html`<section class="card greeting" aria-label=${`Greeting from ${alias}`}>
    <div class="entry"><${Entry} person=${{ name, card: { text } }} note="greets you"><${Waiting} live=${live} id=${user} /><//></div>
    <p class="sub">If you accept, you become friends and see each other’s name and area.</p>
    <div class="buttons"><button class="primary" onClick=${() => answer("accept")}>Accept</button>
      <button class="plain" onClick=${() => answer("decline")}>Decline</button><${Protect} live=${live} id=${user} name=${name} /></div>
  </section>`;
}

/** Block, and Report if the operator receives reports. @param {{live: Live, id: string, name?: string}} props */
function Protect({ live, id, name }) {
  const [reporting, setReporting] = useState(false);
  const subject = html`<span class="hidden"> ${aliasOf({ name })}</span>`;
  return html`<button class="plain block-stranger" onClick=${() => live.discovery.block(id, name)}>Block${subject}</button>
    ${config.reports && html`<button class="plain" onClick=${() => setReporting(true)}>Report${subject}</button>`}
    ${reporting && html`<${Report} live=${live} id=${id} alias=${aliasOf({ name })} onClose=${() => setReporting(false)} />`}`;
}

/** @param {{live: Live, id: string, alias: string, onClose: () => void}} props */
function Report({ live, id, alias, onClose }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const [reason, setReason] = useState("");
  const { busy, error, run } = useRequest();
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const close = () => dialog.current?.close();
  /** @param {Event} e */
  const submit = (e) => {
    e.preventDefault();
    run(() => live.discovery.report(id, reason.trim()).then(close));
  };
  return html`<dialog ref=${dialog} aria-label=${`Report ${alias}`} onClose=${onClose}><form onSubmit=${submit}>
    <p><b>Report <bdi>${alias}</bdi>?</b> This blocks them, and tells the operator of this service who you both are and what they wrote.</p>
    <div class="field"><label for="report-reason">What happened?</label>
      <input id="report-reason" required maxlength="500" autocomplete="off" value=${reason} onInput=${(/** @type {FieldEvent} */ e) => setReason(e.currentTarget.value)} /></div>
    <p class="wrong" role="alert">${error}</p>
    <div class="buttons"><button type="button" onClick=${close}>Cancel</button><button class="danger" disabled=${busy}>Report and block</button></div>
  </form></dialog>`;
}
