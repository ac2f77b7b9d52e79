// The list of conversations on the Discover tab.
import { useRef, useState } from "preact/hooks";
import { aliasOf } from "./discovery.js";
import { Avatar } from "./friends.js";
import { html } from "./html.js";
import { AliasAvatar, Draft, Waiting } from "./stranger.js";

/** @import { Shown } from "./greetings.js" */
/** @import { Live } from "./types.js" */

/** Rows shown at first, besides the unread ones, so that the people nearby stay within reach. */
const firstRows = 4;

/**
 * The other person of a greeting. A match has the name and the colour that People and the map show.
 * @param {Live} live @param {Pick<Shown, "id" | "name" | "user" | "sent">} greeting
 */
export function partnerOf(live, greeting) {
  const { user, sent } = greeting;
  const { friends } = live.mine;
  const alias = aliasOf(greeting);
  if (user && friends?.has(user)) return { friend: user, name: live.nameOf(user), note: `met as ${alias}`, avatar: html`<${Avatar} live=${live} user=${user} />` };
  const ended = Boolean(user && friends);
  const closed = live.greetings.isClosed(greeting);
  const note = ended ? "ended" : closed ? "no longer open" : user ? "accepted" : sent ? "you greeted" : "greets you";
  return { ended, closed, name: alias, note, avatar: html`<${AliasAvatar} live=${live} person=${greeting} away=${ended || closed} />` };
}

/** @param {{live: Live}} props */
export function Conversations({ live }) {
  const { greetings } = live;
  const { all } = greetings;
  const [showAll, setShowAll] = useState(false);
  // A row that has been shown stays, or it would vanish once it is read.
  const kept = useRef(new Set()).current;
  for (const [i, greeting] of all.entries()) {
    if (showAll || i < firstRows || greetings.isUnread(greeting)) kept.add(greeting.id);
  }
  const shown = all.filter(({ id }) => kept.has(id));
  const more = () => (shown.length < all.length ? setShowAll(true) : greetings.readOlder());
  return html`${all.length > 0 && html`<section id="greetings" aria-label="Conversations">
      <h3 class="section">Conversations · <span class="count">${all.length}</span></h3>
      <ul class="rows">${shown.map((greeting) => html`<${Row} key=${greeting.id} live=${live} greeting=${greeting} />`)}</ul>
      ${(shown.length < all.length || greetings.more) && html`<button class="plain wide" onClick=${more}>Show older conversations</button>`}
    </section>`}
    ${greetings.failed && html`<p class="hint" role="status">Your conversations could not be updated. The page keeps trying.</p>`}`;
}

/** @param {{live: Live, greeting: Shown}} props */
function Row({ live, greeting }) {
  const { name, note, avatar } = partnerOf(live, greeting);
  const last = greeting.messages.at(-1);
  return html`<li class="row greeting"><button class="row-head" onClick=${() => live.greetings.show(greeting.id)}>${avatar}
    <span class="who"><span class="title"><bdi class="name">${name}</bdi>
        <span class="sub"><bdi>${note}</bdi>${live.greetings.isUnread(greeting) && html` <span class="waiting">new</span>`}</span></span>
      ${last?.text && html`<span class="about">${last.mine && "You: "}<bdi>${last.text}</bdi></span>`}<${Draft} live=${live} id=${greeting.id} /><${Waiting} live=${live} id=${greeting.id} /></span></button></li>`;
}
