// The greetings on the Discover tab, each with its messages.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useRequest } from "./controls.js";
import { timeText } from "./days.js";
import { aliasOf } from "./discovery.js";
import { useRevealed } from "./friends.js";
import { html } from "./html.js";
import { MatchShare, matchTerms } from "./match.js";
import { Entry, Protect, Waiting } from "./stranger.js";

/** @import { Shown } from "./greetings.js" */
/** @import { FieldEvent, Live } from "./types.js" */
/** @typedef {{live: Live, greeting: Shown}} Props */

/** Rows shown at first, besides the unread ones, so that the people nearby stay within reach. */
const firstRows = 4;
/** The server's limit. */
const mostMessages = 50;

/**
 * Calls `show` with the greeting of a notification that the user has pressed. The service worker names it
 * in the address of a new page, or in a message to an open one.
 * @param {(id: string) => void} show
 */
export function useNotifiedGreeting(show) {
  useEffect(() => {
    const onAddress = () => {
      const id = new URLSearchParams(location.hash.slice(1)).get("greeting");
      if (!id) return;
      history.replaceState(null, "", location.pathname);
      show(id);
    };
    const onMessage = (/** @type {MessageEvent} */ { data }) => typeof data?.greeting === "string" && show(data.greeting);
    onAddress();
    addEventListener("hashchange", onAddress);
    navigator.serviceWorker?.addEventListener("message", onMessage);
    return () => {
      removeEventListener("hashchange", onAddress);
      navigator.serviceWorker?.removeEventListener("message", onMessage);
    };
  }, []);
}

/** @param {{live: Live}} props */
export function Conversations({ live }) {
  const { greetings } = live;
  const { all } = greetings;
  const [showAll, setShowAll] = useState(false);
  // A row that has been shown stays, or it would vanish once it is read.
  const kept = useRef(new Set()).current;
  for (const [i, greeting] of all.entries()) {
    const wanted = i < firstRows || greeting.id === greetings.open || greetings.isUnread(greeting);
    if (showAll || wanted) kept.add(greeting.id);
  }
  const shown = all.filter(({ id }) => kept.has(id));
  const more = () => (shown.length < all.length ? setShowAll(true) : greetings.readOlder());
  return html`${all.length > 0 && html`<section id="greetings" aria-label="Greetings">
      <h2 class="section">Greetings · <span class="count">${all.length}</span></h2>
      <ul class="rows">${shown.map((greeting) => html`<${Conversation} key=${greeting.id} live=${live} greeting=${greeting} />`)}</ul>
      ${(shown.length < all.length || greetings.more) && html`<button class="plain wide" onClick=${more}>Show older greetings</button>`}
    </section>`}
    ${greetings.failed && html`<p class="hint" role="status">Your greetings could not be updated. The page keeps trying.</p>`}`;
}

/** @param {Props} props */
function Conversation({ live, greeting }) {
  const { greetings } = live;
  const { id, sent, user, messages } = greeting;
  const open = greetings.open === id;
  const unread = greetings.isUnread(greeting);
  useEffect(() => void (open && !document.hidden && greetings.markRead(greeting)));
  const friend = user && live.mine.friends?.has(user) ? user : undefined;
  const note = user ? "accepted" : sent ? "you greeted" : "greets you";
  const last = messages.at(-1);
  return html`<li ref=${useRevealed(open)} class="row greeting ${open ? "open" : ""}">
    <button class="row-head" aria-expanded=${open} onClick=${() => greetings.expand(open ? "" : id)}>
      <${Entry} person=${open ? greeting : { name: greeting.name }} note=${html`${note}${unread && html` <span class="waiting">new</span>`}`}>
        ${!open && last?.text && html`<span class="about">${last.mine && "You: "}<bdi>${last.text}</bdi></span>`}<${Waiting} live=${live} id=${id} /><//></button>
    ${open && html`<div class="row-body">
      <${Messages} live=${live} greeting=${greeting} />
      <${Reply} live=${live} greeting=${greeting} />
      ${friend && html`<p class="sub">You are friends with <b><bdi>${live.nameOf(friend)}</bdi></b>.</p><${MatchShare} live=${live} user=${friend} />`}
      ${!user && html`<p class="sub">If ${sent ? "they" : "you"} accept, ${matchTerms(live, greeting)}</p>`}
      <${Answers} live=${live} greeting=${greeting} /></div>`}
  </li>`;
}

/** The list is laid out from its end, so it follows new messages. @param {Props} props */
function Messages({ live, greeting }) {
  return html`<div class="messages" role="log" aria-label=${`Messages with ${aliasOf(greeting)}`} tabindex="0"><ol>
    ${greeting.messages.map(({ mine, text, ts }) => html`<li class=${mine ? "mine" : ""}>
      <span class="hidden">${mine ? "You" : aliasOf(greeting)}: </span>${text ? html`<bdi>${text}</bdi>` : html`<i>A greeting without text</i>`}
      ${!greeting.requestOnly && html`<time datetime=${new Date(ts).toISOString()}>${timeText(ts, live.now())}</time>`}</li>`)}</ol></div>`;
}

/** @param {Props} props */
function Reply({ live: { greetings }, greeting }) {
  const { id, user, messages, requestOnly } = greeting;
  const { busy, error, run } = useRequest();
  const [, redraw] = useState({});
  if (requestOnly || !greetings.rules?.replies) return null;
  const unanswered = !user && messages.every(({ mine }) => mine);
  if (unanswered) return html`<p class="sub">You can write again when they answer.</p>`;
  // A draft stays on screen, so that the user can copy it.
  if (messages.length >= mostMessages && !greetings.draft(id)) return html`<p class="sub">A greeting holds ${mostMessages} messages. Friends can continue in a room.</p>`;
  /** @param {FieldEvent} e */
  const edit = (e) => {
    greetings.setDraft(id, e.currentTarget.value);
    redraw({});
  };
  /** @param {Event} e */
  const submit = (e) => {
    e.preventDefault();
    if (!busy) run(() => greetings.reply(id));
  };
  return html`<form onSubmit=${submit}>
    <div class="inline"><input id="reply" aria-label=${`Reply to ${aliasOf(greeting)}`} placeholder="Write a reply" maxlength="280" autocomplete="off" enterkeyhint="send"
      value=${greetings.draft(id)} onInput=${edit} /><button class="primary" aria-busy=${busy}>${busy ? "Sending…" : "Reply"}</button></div>
    ${!user && html`<p class="sub">A reply does not make you friends, and shares no location.</p>`}
    <p class="wrong" role="alert">${error}</p>
  </form>`;
}

/** @param {Props} props */
function Answers({ live, greeting }) {
  const { id, name, sent, user } = greeting;
  const { busy, error, run } = useRequest();
  const buttons = useRef(/** @type {HTMLElement | null} */ (null));
  const alert = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => void (error && alert.current?.scrollIntoView({ block: "nearest" })), [error]);
  const accept = () => run(async () => {
    buttons.current?.closest("li")?.querySelector("button")?.focus({ preventScroll: true }); // the button disappears
    await live.greetings.accept(greeting).catch((/** @type {{code?: string}} */ error) => {
      throw error.code === "conflict" ? new Error("This greeting can no longer be accepted.") : error;
    });
  });
  const [label, done] = user ? ["Remove from list", "removed"] : sent ? ["Withdraw", "withdrawn"] : ["Decline", "declined"];
  const close = () => run(async () => {
    document.getElementById("tab-panel")?.focus({ preventScroll: true }); // the row disappears
    await live.greetings.close(greeting);
    live.emit("say", `The greeting ${sent ? "to" : "from"} ${aliasOf(greeting)} is ${done}.`);
  });
  return html`<div class="buttons" ref=${buttons}>
      ${!sent && !user && html`<button class="plain accept" disabled=${busy} onClick=${accept}>Accept</button>`}
      <button class="plain" disabled=${busy} onClick=${close}>${label}</button><${Protect} live=${live} id=${id} name=${name} /></div>
    <p class="wrong" role="alert" ref=${alert}>${error}</p>`;
}
