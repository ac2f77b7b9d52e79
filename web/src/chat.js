// A room's messages. Only the list scrolls, so the input stays on screen.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { randomName } from "../../sdk/js/device.js";
import { useRequest } from "./controls.js";
import { timeText } from "./days.js";
import { isGuest } from "./guestmark.js";
import { html } from "./html.js";
import { limitOf } from "./limit.js";
import { markRead, unread } from "./unread.js";

/** @import { Room } from "../../sdk/js/kith.js" */
/** @import { AskRoom, FieldEvent, Live } from "./types.js" */

/**
 * The author of a message, marked unless they are a member. A message does not record the role of one who has since left.
 * @param {{live: Live, room: Room, message: Room["messages"][number]}} props
 */
function Author({ live, room, message: { user, name } }) {
  const peer = room.peers.get(user) ?? room.absent.get(user);
  const mark = user.startsWith("#") ? "app" : isGuest(peer ?? { user }) ? "guest" : !peer && "left";
  return html`<b><bdi>${name || peer?.name || live.nameOf(user)}</bdi></b>${mark && html` <span class="room-mark">${mark}</span>`}`;
}

/** @param {{live: Live, room: Room, ask: AskRoom}} props */
export function Chat({ live, room, ask }) {
  const { user } = live.me;
  const [text, setText] = useState("");
  const [firstNew] = useState(() => unread(room, user)[0]);
  const { run, busy } = useRequest();
  const log = useRef(/** @type {HTMLElement | null} */ (null));
  const draft = useRef({ text: "", key: "" }); // a failed message keeps its key, because the server may have stored it
  // The list is laid out from its end, where scrollTop is 0, so it follows new messages and resizes.
  useLayoutEffect(() => {
    if (!document.hidden && log.current?.clientHeight && log.current.scrollTop > -20) markRead(room, user);
  });
  /** @param {Event} event */
  const send = (event) => {
    event.preventDefault();
    if (busy || !text.trim()) return;
    if (draft.current.text !== text.trim()) draft.current = { text: text.trim(), key: randomName() + randomName() };
    run(async () => {
      if (!(await ask("send", { room: room.room, ...draft.current }))) return;
      draft.current = { text: "", key: "" };
      setText((typed) => (typed.startsWith(text) ? typed.slice(text.length) : typed));
      log.current?.scrollTo(0, 0);
    });
  };
  const messages = room.messages.filter((m) => m.text);
  const limit = limitOf(text, 1000);
  // A press of Send leaves the focus in the field, so that the keyboard stays open.
  return html`<div class="room-log" ref=${log} role="log" aria-label="Messages" tabindex="0">
      ${messages.length === 0 && html`<p class="sub">No messages yet.</p>`}
      <ol id="room-said">${messages.map((m) => html`<li key=${m.n} class=${m === firstNew ? "first-new" : ""}>
        <p><${Author} live=${live} room=${room} message=${m} /> <bdi>${m.text}</bdi></p>
        <time class="sub" datetime=${new Date(m.ts).toISOString()}>${timeText(m.ts, live.now())}</time></li>`)}</ol>
    </div>
    ${limit.counter && html`<div class="inset">${limit.counter}</div>`}
    <form class="inline inset" onSubmit=${send}><input id="room-text" aria-label="Message to the room" ref=${limit.ref} autocomplete="off" enterkeyhint="send" value=${text}
      onInput=${(/** @type {FieldEvent} */ e) => setText(e.currentTarget.value)} />
      <button class="primary" onMouseDown=${(/** @type {Event} */ e) => e.preventDefault()}>Send</button></form>`;
}
