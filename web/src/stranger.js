// A stranger's row in a list, and the controls against one.
import { Confirm } from "./confirm.js";
import { destructive } from "./destructive.js";
import { aliasOf, cardOf } from "./discovery.js";
import { Avatar } from "./friends.js";
import { html } from "./html.js";
import { ReportButton } from "./report.js";
import { Unconfirmed } from "./unconfirmed.js";

/** @import { Stranger } from "../../sdk/js/kith.js" */
/** @import { Message } from "./choices.js" */
/** @import { Live } from "./types.js" */

export const ages = { "10m": "active now", "1h": "within the hour", today: "earlier today" };

/** @param {{person: {card?: Record<string, unknown>}}} props */
export function About({ person }) {
  const { text, tags } = cardOf(person);
  return html`${text && html`<bdi class="about">${text}</bdi>`}
    ${tags.length > 0 && html`<span class="tags">${tags.map((tag) => html`<bdi>${tag}</bdi>`)}</span>`}`;
}

/**
 * The colour follows the alias, or among namesakes the id that only this user has, so it says nothing about the account.
 * @param {{live: Live, person: {id?: string, name?: string}, away?: boolean}} props
 */
export function AliasAvatar({ live, person, away }) {
  const name = aliasOf(person);
  /** @param {readonly {name?: string}[]} people */
  const repeats = (people) => people.filter((other) => aliasOf(other) === name).length > 1;
  const hasNamesake = repeats(live.client.strangers.near) || repeats(live.greetings.all);
  return html`<${Avatar} user=${hasNamesake ? person.id : name} card=${{ name }} away=${away} />`;
}

/** @param {{live: Live, stranger: Stranger}} props */
export function StrangerRow({ live, stranger }) {
  return html`<li class="row stranger"><button class="row-head" onClick=${() => live.greetings.show(stranger)}>
    <${AliasAvatar} live=${live} person=${stranger} />
    <span class="who"><span class="title"><bdi class="name">${aliasOf(stranger)}</bdi><span class="sub">${ages[stranger.seen]}</span></span>
      <${About} person=${stranger} /><${Draft} live=${live} id=${stranger.id} /><${Waiting} live=${live} id=${stranger.id} /></span></button></li>`;
}

/** @param {{live: Live, id: string}} props */
export const Draft = ({ live, id }) => live.greetings.draft(id) && html`<span class="unconfirmed">Draft, not sent</span>`;

/** @param {{live: Live, id: string}} props */
export const Waiting = ({ live, id }) => html`<${Unconfirmed} live=${live} about=${(/** @type {Message & {stranger?: string}} */ message) => message.stranger === id} />`;

/**
 * A block can be undone, so it asks only if it would delete messages.
 * @param {{live: Live, id: string, name?: string, hasMessages: boolean}} props
 */
export function Protect({ live, id, name, hasMessages }) {
  const alias = aliasOf({ name });
  const block = () => live.discovery.block(id, name);
  return html`${hasMessages ? html`<${Confirm} class="block-stranger" label="Block" subject=${alias} what=${destructive.blockStranger({ name: alias })} onConfirm=${block} />`
      : html`<button class="plain block-stranger" onClick=${block}>Block<span class="hidden"> ${alias}</span></button>`}
    <${ReportButton} live=${live} id=${id} name=${alias} />`;
}
