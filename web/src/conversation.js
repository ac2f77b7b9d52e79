// The view of one stranger or match, which fills the sheet: their card, the messages, and the field to write in.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { config } from "./config.js";
import { Confirm } from "./confirm.js";
import { useRequest } from "./controls.js";
import { partnerOf } from "./conversations.js";
import { timeText } from "./days.js";
import { destructive } from "./destructive.js";
import { aliasOf } from "./discovery.js";
import { html } from "./html.js";
import { limitOf } from "./limit.js";
import { MatchShare, matchTerms } from "./match.js";
import { EndFriendship } from "./sharing.js";
import { About, Protect, Waiting, ages } from "./stranger.js";

/** @import { Stranger } from "../../sdk/js/kith.js" */
/** @import { Shown } from "./greetings.js" */
/** @import { FieldEvent, Live } from "./types.js" */
/** @typedef {{live: Live, greeting: Shown}} Props */

/** The server's limits. */
const mostMessages = 50;
const mostCharacters = 280;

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

/** Gives the view the focus, and returns it afterwards. Android's Back button and Escape close the view. @param {() => void} close */
function useView(close) {
  const title = useRef(/** @type {HTMLElement | null} */ (null));
  const [opener] = useState(document.activeElement);
  useLayoutEffect(() => {
    // A notification can open the view over a dialog of the list, which would then block the page unseen.
    /** @type {HTMLDialogElement | null} */ (document.querySelector("[hidden] dialog[open]"))?.close();
    title.current?.focus({ preventScroll: true });
    const { CloseWatcher } = /** @type {{CloseWatcher?: new () => EventTarget & {destroy(): void}}} */ (globalThis);
    const watcher = CloseWatcher && new CloseWatcher();
    watcher?.addEventListener("close", close);
    return () => {
      watcher?.destroy();
      // The list is hidden until this render is complete.
      queueMicrotask(() => {
        for (const target of [opener, document.getElementById("tab-panel")]) {
          if (document.activeElement === document.body && target instanceof HTMLElement) target.focus({ preventScroll: true });
        }
      });
    };
  }, []);
  return title;
}

/**
 * @param {{live: Live, greeting?: Shown, stranger?: Stranger, notify: unknown, onLocate: (user: string) => void}} props
 *   A stranger has no greeting until the user writes. `notify` offers notifications.
 */
export function Conversation({ live, greeting, stranger, notify, onLocate }) {
  const { greetings } = live;
  const close = () => greetings.show("");
  const title = useView(close);
  useEffect(() => void (greeting && !document.hidden && greetings.markRead(greeting)));
  const person = /** @type {Shown | Stranger} */ (greeting ?? stranger);
  const { friend, ended, closed, name, note, avatar } = partnerOf(live, greeting ?? { id: person.id, name: person.name ?? "", sent: true });
  const awaitsMe = greeting && !greeting.user && !greeting.sent && !closed;
  const awaitsThem = greeting && !greeting.user && greeting.sent;
  return html`<section class="body conversation" id="conversation" aria-labelledby="conversation-title">
    <header><button class="back" id="back" aria-label="Back" onClick=${close}><svg viewBox="0 0 24 24" aria-hidden="true"><path d="M15 5l-7 7 7 7" /></svg></button>${avatar}
      <div class="who"><h2 class="name" id="conversation-title" tabindex="-1" ref=${title}><bdi>${name}</bdi></h2>
        <bdi class="sub">${greeting ? note : stranger && ages[stranger.seen]}</bdi><${Waiting} live=${live} id=${person.id} /></div></header>
    <div class="actions">${friend ? html`<${EndFriendship} live=${live} user=${friend} />` : html`<div class="buttons">
      ${greeting && html`<${Close} live=${live} greeting=${greeting} />`}<${Protect} live=${live} id=${person.id} name=${person.name} hasMessages=${Boolean(greeting)} /></div>`}</div>
    ${friend && html`<${MatchShare} live=${live} user=${friend} onLocate=${() => onLocate(friend)} />`}
    <div class="thread" tabindex="0" role="group" aria-label="Card and messages"><div>
      <div class="profile"><${About} person=${person} />
        ${friend && html`<${Close} live=${live} greeting=${greeting} />`}</div>
      ${greeting && html`<${Messages} live=${live} greeting=${greeting} name=${name} />`}
      ${!greeting && html`<p class="note">A greeting also sends your listing. If they accept, ${matchTerms(live)}</p>`}
      ${awaitsThem && notify}
      ${awaitsMe && !config.backendFriends && html`<${Accept} live=${live} greeting=${greeting} />`}
    </div></div>
    ${closed && html`<p class="note" role="status">This greeting is no longer open.</p>`}
    ${ended ? html`<p class="note" role="status">You are no longer friends, so this conversation has ended.</p>`
      : greeting ? html`<${Reply} live=${live} greeting=${greeting} />` : html`<${Greet} live=${live} stranger=${stranger} />`}
  </section>`;
}

/** @param {Props & {name: string}} props */
function Messages({ live, greeting, name }) {
  const { unsent } = live;
  const waiting = unsent.all.filter(({ kind, id }) => kind === "reply" && id === greeting.id);
  const hasWritten = waiting.length > 0 || greeting.messages.some(({ mine }) => mine);
  // Every conversation has the same note, so that it reveals no decline, block or deletion.
  return html`<div class="messages" role="log" aria-label=${`Messages with ${name}`}><ol>
    ${greeting.messages.map(({ mine, text, ts }) => html`<li class=${mine ? "mine" : ""}>
      <span class="hidden">${mine ? "You" : name}: </span>${text ? html`<bdi>${text}</bdi>` : html`<i>A greeting without text</i>`}
      ${!greeting.requestOnly && html`<time datetime=${new Date(ts).toISOString()}>${timeText(ts, live.now())}</time>`}</li>`)}
    ${waiting.map(({ key, text, refusal }) => html`<li key=${key} class="mine unsent"><span class="hidden">You: </span><bdi>${text}</bdi>
      <small>${refusal ? `Not sent. ${refusal}` : unsent.delayed ? "Not sent yet" : "Sending…"}</small></li>`)}</ol></div>
    ${hasWritten && html`<p class="note">Kith does not confirm delivery.</p>`}`;
}

/** @param {{live: Live, id: string, to: string, label: string, placeholder: string, required?: boolean, onSend: () => Promise<unknown>}} props `to` is the id of the draft */
function Composer({ live: { greetings }, id, to, label, placeholder, required, onSend }) {
  const text = greetings.draft(to);
  const limit = limitOf(text, mostCharacters);
  const [, redraw] = useState({});
  /** @param {FieldEvent} e */
  const edit = (e) => {
    greetings.setDraft(to, e.currentTarget.value);
    redraw({});
  };
  const { busy, error, run } = useRequest();
  /** @param {Event} e */
  const submit = (e) => {
    e.preventDefault();
    document.querySelector(".thread")?.scrollTo(0, 0); // it is laid out from its end
    if (!busy) run(onSend);
  };
  // A press of Send leaves the focus in the field, so that the keyboard stays open.
  return html`<form class="composer" onSubmit=${submit}><p class="wrong" role="alert">${error}</p>${limit.counter}
    <div class="inline"><input id=${id} aria-label=${label} placeholder=${placeholder} required=${required} ref=${limit.ref} autocomplete="off" enterkeyhint="send"
      value=${text} onInput=${edit} />
      <button class="primary" aria-busy=${busy} onMouseDown=${(/** @type {Event} */ e) => e.preventDefault()}>${busy ? "Sending…" : "Send"}</button></div></form>`;
}

/** @param {{live: Live, stranger: Stranger}} props */
function Greet({ live, stranger }) {
  const send = async () => {
    await live.greetings.greet(stranger, live.greetings.draft(stranger.id).trim());
    document.getElementById("conversation-title")?.focus(); // the field disappears
  };
  return html`<${Composer} live=${live} id="greeting" to=${stranger.id} label=${`Greeting to ${aliasOf(stranger)}`} placeholder="Say hello" required onSend=${send} />`;
}

/** @param {Props} props */
function Reply({ live, greeting }) {
  const { greetings } = live;
  const { id, user, messages, requestOnly } = greeting;
  if (requestOnly || !greetings.rules?.replies) return null;
  const unanswered = !user && messages.every(({ mine }) => mine);
  if (unanswered) return html`<p class="note" role="status">Greeting sent. You can write again when they answer.</p>`;
  // A draft stays on screen, so that the user can copy it.
  const hasDraft = Boolean(greetings.draft(id));
  const { closed, name } = partnerOf(live, greeting);
  if (closed && !hasDraft) return null;
  if (messages.length >= mostMessages && !hasDraft) return html`<p class="note">A conversation holds ${mostMessages} messages. Friends can continue in a room.</p>`;
  const send = async () => {
    if (closed) throw new Error("Your message is not sent.");
    greetings.reply(id, name);
  };
  return html`<${Composer} live=${live} id="reply" to=${id} label=${`Reply to ${aliasOf(greeting)}`} placeholder="Message" onSend=${send} />`;
}

/** @param {Props} props */
function Accept({ live, greeting }) {
  const { busy, error, run } = useRequest();
  const canReply = !greeting.requestOnly && live.greetings.rules?.replies;
  const accept = () => run(async () => {
    document.getElementById("conversation-title")?.focus(); // the button disappears
    await live.greetings.accept(greeting).catch((/** @type {{code?: string}} */ error) => {
      throw error.code === "conflict" ? new Error("This greeting is no longer open.") : error;
    });
  });
  return html`<div class="card"><p class="sub">${canReply && "You can reply below without accepting, which shares nothing more. "}If you accept, ${matchTerms(live, greeting)}</p>
    <p class="wrong" role="alert">${error}</p>
    <button class="primary wide accept" disabled=${busy} onClick=${accept}>Accept</button></div>`;
}

/** Declines, withdraws or deletes a greeting. @param {Props} props */
function Close({ live, greeting }) {
  const { sent, user } = greeting;
  const { friend, closed, name } = partnerOf(live, greeting);
  /** @param {string} done */
  const close = (done) => () => live.greetings.close(greeting).then(
    () => live.emit("say", done),
    (error) => live.choices.report(error));
  if (user || closed) {
    return html`<${Confirm} label="Delete conversation" subject=${`with ${name}`} what=${destructive.deleteConversation({ name, isFriend: Boolean(friend), accepted: Boolean(user) })}
      onConfirm=${close(`The conversation with ${name} is deleted.`)} />`;
  }
  if (sent) return html`<${Confirm} label="Withdraw" what=${destructive.withdrawGreeting({ name })} onConfirm=${close(`The greeting to ${name} is withdrawn.`)} />`;
  return html`<${Confirm} label="Decline" what=${destructive.declineGreeting({ name })} onConfirm=${close(`The greeting from ${name} is declined.`)} />`;
}
