// The Discover tab: greetings, the user's own listing, the people nearby, and the blocks.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useRequest } from "./controls.js";
import { Conversations } from "./conversations.js";
import { timeText } from "./days.js";
import { aliasOf, byDistance, cardOf, reasonFor } from "./discovery.js";
import { html } from "./html.js";
import { OptInForm, OwnListing, offeredPools } from "./optin.js";
import { ReportButton } from "./report.js";
import { retentionText } from "./retention.js";
import { StrangerRow } from "./stranger.js";
import "./strangers.css";

/** @import { KithClient, Stranger } from "../../sdk/js/kith.js" */
/** @import { Pin } from "./pin.js" */
/** @import { Live } from "./types.js" */

/** Rows shown at first in each group, so that the farther groups stay within reach. */
const firstRows = 15;
const moreRows = 50;
/** A shorter list needs no search field. */
const searchFrom = 6;

/** @param {{live: Live, pin: Pin, leave: unknown, notify: unknown}} props `notify` offers notifications */
export function Discover({ live, pin, leave, notify }) {
  const { strangers } = live.client;
  const [editing, setEditing] = useState(false);
  const [location, setLocation] = useState({ asking: false, error: "" });
  if (!live.mine.friends) return html`<p class="hint" role="status">${live.link.last ? "Discover appears once the server can be reached." : "Loading…"}</p>`;
  const form = !strangers.on || editing;
  const ok = reasonFor(live).status === "ok";
  const close = () => {
    setEditing(false);
    document.getElementById("tab-panel")?.focus(); // the pressed button disappears
    document.getElementById("tab-panel")?.scrollTo(0, 0);
  };
  const locate = async () => {
    setLocation({ asking: true, error: "" });
    setLocation({ asking: false, error: await pin.use() });
  };
  const start = () => {
    const supplied = pin.following || pin.byHand || (pin.otherDeviceLeads && !pin.stale);
    if (!supplied) void locate();
  };
  const pools = offeredPools(live);
  const event = strangers.on ? strangers.pool : pools.length === 1 && pools[0];
  const title = html`<h2 id="discover-title"><bdi>${event || "Discover"}</bdi></h2>`;
  const talks = live.greetings.all.length > 0;
  return html`<div class="discover" id="strangers">
    ${strangers.on ? html`<${OwnListing} live=${live} title=${title} leave=${leave} onEdit=${() => setEditing(!editing)} />`
      : html`<div class="heading">${title}</div><p class="hint">${event ? "See who else is here, and say hello." : "Meet people nearby under an alias."}</p>`}
    ${!editing && html`<${Conversations} live=${live} />`}
    ${form && html`<${OptInForm} key=${strangers.on} live=${live} onStart=${start} onClose=${close} />`}
    ${!form && talks && notify}
    ${!form && !ok && html`<${Reason} live=${live} pin=${pin} location=${location} onLocate=${locate} />`}
    ${!form && (ok || (strangers.near.length > 0 && !live.ghost)) && html`<${Nearby} key=${strangers.pool} live=${live} />`}
    ${!form && !talks && ok && notify}
    <${Blocks} live=${live} />
  </div>`;
}

/** @param {Live} live */
const nextUpdate = (live) => `The list is next updated at ${live.discovery.clock(live.client.strangers.next ?? 0)}.`;

/** @param {{live: Live, pin: Pin, location: {asking: boolean, error: string}, onLocate: () => void}} props */
function Reason({ live, pin, location, onLocate }) {
  const { status, cause, advice } = reasonFor(live);
  const shown = live.client.strangers.near.length > 0;
  const outdated = "Distances are from an earlier place";
  const effect = (shown && { limit: outdated, unconfirmed: outdated, unavailable: "Some people may be missing" }[String(status)]) || "No one is shown";
  const needsFix = ["no_fix", "lingering", "unconfirmed"].includes(status);
  if (needsFix && location.asking) {
    return html`<div class="empty" id="strangers-empty" role="status"><b>Finding your location…</b><p>If your browser asks, choose Allow.</p></div>`;
  }
  return html`<div class="empty" id="strangers-empty">
    <b>${effect}, because ${cause}.</b><p>${advice} ${needsFix && !pin.following ? retentionText(live) : nextUpdate(live)}</p>
    <p class="wrong" role="alert">${needsFix && location.error}</p>
    ${needsFix && !pin.following && html`<button class="primary" onClick=${onLocate}>Use my location</button>`}
    ${status === "hidden" && live.ghost && html`<button class="primary" onClick=${() => live.hide(false)}>Stop hiding</button>`}
  </div>`;
}

/**
 * A pool's pages after the first, which the socket does not deliver. They are read again with each update of the list.
 * @param {KithClient} client
 */
function usePages(client) {
  const none = { near: /** @type {Stranger[]} */ ([]), more: /** @type {string | undefined} */ (undefined), count: 0 };
  const [pages, setPages] = useState(none);
  const reads = useRef({ started: 0, shown: 0, wanted: 1 }).current;
  const request = useRequest();
  /** @param {typeof none} from */
  const read = (from) => request.run(async () => {
    const number = ++reads.started;
    let result = none; // after an error, so that outdated people do not stay
    try {
      let { near, more, count } = from;
      for (let restarts = 0; count === 0 || (more && count < reads.wanted); ) {
        try {
          const page = await client.listStrangers(more);
          if (count++ > 0) near = [...near, ...page.near];
          more = page.more;
        } catch (error) {
          // The server refuses a cursor once the earlier pages have changed.
          if (/** @type {{code?: string}} */ (error).code !== "bad_field" || restarts++ === 2) throw error;
          ({ near, more, count } = none);
        }
      }
      result = { near, more, count };
    } finally {
      if (number > reads.shown) setPages(result);
      reads.shown = Math.max(reads.shown, number);
    }
  });
  useEffect(() => void (client.strangers.pool && read(none)), [client.strangers]);
  const next = () => {
    reads.wanted = pages.count + 1;
    read(reads.shown < reads.started ? none : pages);
  };
  return { ...pages, error: request.error, next };
}

/** @param {{live: Live}} props */
function Nearby({ live }) {
  const { near, min_people, pool } = live.client.strangers;
  const [search, setSearch] = useState("");
  const { blocked } = live.discovery;
  const pages = usePages(live.client);
  const first = new Set(near.map(({ id }) => id));
  const later = new Map(pages.near.filter(({ id }) => !first.has(id)).map((one) => [one.id, one])); // pages can span an update
  const listed = [...near, ...later.values()].filter(({ id }) => !blocked.has(id));
  const all = live.greetings.withoutPartners(listed);
  const words = search.toLowerCase().split(/\s+/);
  // A search also finds somebody who was taken for the partner of a conversation.
  const found = (search ? listed : all).filter((one) => {
    const { text, tags } = cardOf(one);
    const said = [aliasOf(one), text, ...tags].join(" ").toLowerCase();
    return words.every((word) => said.includes(word));
  });
  if (all.length === 0 && !pages.more && !search) {
    const why = listed.length > 0 ? "You are in touch with everyone who is listed."
      : `For privacy, people appear once at least ${min_people} ${pool ? "members" : "people"} in one area have joined, not counting your friends.`;
    return html`<div class="empty" id="strangers-empty"><b>${live.greetings.all.length > 0 ? "No one else yet" : "No one here yet"}</b><p>${why}</p><p>${nextUpdate(live)}</p></div>`;
  }
  const searchable = listed.length >= searchFrom || pages.more || search;
  return html`
    ${searchable && html`<div class="field search"><input id="strangers-search" inputmode="search" aria-label="Search aliases and cards" placeholder="Search" autocomplete="off"
      value=${search} onInput=${(/** @type {import("./types.js").FieldEvent} */ e) => setSearch(e.currentTarget.value)} /></div>`}
    <p class="hint" role="status">${search && found.length === 0 && `No one ${pages.more ? "loaded so far " : ""}matches your search.`}</p>
    ${byDistance(found).map(([title, people]) => html`<${Group} key=${title} live=${live} title=${title} people=${people} />`)}
    ${pages.more && html`<button class="plain wide" id="strangers-more" onClick=${pages.next}>Load more people</button>`}
    <p class="hint">${pages.error && `Some people could not be loaded. ${pages.error} `}${nextUpdate(live)}</p>`;
}

/** @param {{live: Live, title: string, people: Stranger[]}} props */
function Group({ live, title, people }) {
  const [most, setMost] = useState(firstRows);
  return html`<section aria-label=${title}>
    <h3 class="section">${title} · <span class="count">${people.length}</span></h3>
    <ul class="rows">${people.slice(0, most).map((one) => html`<${StrangerRow} key=${one.id} live=${live} stranger=${one} />`)}</ul>
    ${people.length > most && html`<button class="plain wide" onClick=${() => setMost(most + moreRows)}>Show more<span class="hidden"> people ${title}</span></button>`}
  </section>`;
}

/** @param {{live: Live}} props */
function Blocks({ live }) {
  const { discovery } = live;
  useEffect(() => void discovery.readBlocks(), [live.wasOpen]);
  if (discovery.blocks.length === 0) return null;
  return html`<details class="details" id="strangers-blocks"><summary>Blocked · ${discovery.blocks.length}</summary>
    <p class="sub">You and these people cannot see or greet each other. You can unblock five a day.</p>
    <ul class="rows">${discovery.blocks.map((block) => html`<li class="asked" key=${block.id}>
      <span class="who"><bdi class="name">${aliasOf(block)}</bdi><span class="sub">${timeText(block.created, live.now())}</span></span>
      <button class="plain" onClick=${() => discovery.unblock(block)}>Unblock<span class="hidden"> ${aliasOf(block)}</span></button>
      <${ReportButton} live=${live} id=${block.id} name=${aliasOf(block)} /></li>`)}</ul>
  </details>`;
}

/** @param {{live: Live}} props */
export function Undo({ live }) {
  const { discovery } = live;
  const block = discovery.lastBlock;
  const button = useRef(/** @type {HTMLElement | null} */ (null));
  // The view that had the focus is gone.
  useLayoutEffect(() => void (document.activeElement?.matches("body, #tab-panel") && button.current?.focus()), [block]);
  useEffect(() => () => discovery.dismissUndo(), []);
  return block && html`<div class="undo" id="strangers-undo"><span class="who"><span><bdi>${aliasOf(block)}</bdi> is blocked.</span></span>
    <button class="plain" ref=${button} onClick=${() => discovery.unblock(block)}>Undo</button>
    <${ReportButton} live=${live} id=${block.person} name=${aliasOf(block)} />
    <button class="plain" aria-label="Dismiss" onClick=${() => discovery.dismissUndo()}>×</button></div>`;
}
