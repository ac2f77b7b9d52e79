// The Discover tab: greetings, the user's own listing, the people nearby, and the blocks.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useRequest } from "./controls.js";
import { Conversations } from "./conversation.js";
import { aliasOf, byDistance, cardOf, reasonFor } from "./discovery.js";
import { html } from "./html.js";
import { OptInForm, OwnListing } from "./optin.js";
import { ReportButton } from "./report.js";
import { StrangerRow } from "./stranger.js";
import "./strangers.css";

/** @import { KithClient, Stranger } from "../../sdk/js/kith.js" */
/** @import { Pin } from "./pin.js" */
/** @import { Live } from "./types.js" */

/** Rows shown at first in each group, so that the farther groups stay within reach. */
const firstRows = 15;
const moreRows = 50;

/** @param {{live: Live, pin: Pin}} props */
export function Discover({ live, pin }) {
  const { strangers } = live.client;
  const [editing, setEditing] = useState(false);
  const form = !strangers.on || editing;
  const ok = reasonFor(live).status === "ok";
  const close = () => {
    setEditing(false);
    document.getElementById("tab-panel")?.focus(); // the pressed button disappears
  };
  return html`<div class="discover" id="strangers">
    <${Conversations} live=${live} />
    ${form ? html`<${OptInForm} key=${strangers.on} live=${live} onClose=${close} />` : html`<${OwnListing} live=${live} onEdit=${() => setEditing(true)} />`}
    ${!form && !ok && html`<${Reason} live=${live} pin=${pin} />`}
    ${!form && (ok || (strangers.near.length > 0 && !live.ghost)) && html`<${Nearby} key=${strangers.pool} live=${live} />`}
    <${Blocks} live=${live} />
    <${Undo} live=${live} />
  </div>`;
}

/** @param {{live: Live, pin: Pin}} props */
function Reason({ live, pin }) {
  const [error, setError] = useState("");
  const { status, cause, advice } = reasonFor(live);
  const shown = live.client.strangers.near.length > 0;
  const outdated = "Distances are from an earlier place";
  const effect = (shown && { limit: outdated, unconfirmed: outdated, unavailable: "Some people may be missing" }[String(status)]) || "No one is shown";
  return html`<div class="card" id="strangers-empty">
    <p><b>${effect}, because ${cause}.</b> ${advice}</p>
    ${["no_fix", "lingering", "unconfirmed"].includes(status) && !pin.following && html`<div class="buttons"><button class="primary" onClick=${async () => setError(await pin.use())}>Use my location</button></div>`}
    ${status === "hidden" && live.ghost && html`<div class="buttons"><button class="primary" onClick=${() => live.hide(false)}>Stop hiding</button></div>`}
    <p class="wrong" role="alert">${error}</p>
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
  const { near, min_people, next = 0, pool } = live.client.strangers;
  const [search, setSearch] = useState("");
  const [open, setOpen] = useState(/** @type {Stranger | undefined} */ (undefined));
  const { blocked } = live.discovery;
  useEffect(() => void (open && blocked.has(open.id) && setOpen(undefined)));
  const pages = usePages(live.client);
  const first = new Set(near.map(({ id }) => id));
  const later = new Map(pages.near.filter(({ id }) => !first.has(id)).map((one) => [one.id, one])); // pages can span an update
  // An open row stays, so that a person cannot escape a block or a report by leaving.
  const left = open && !first.has(open.id) && !later.has(open.id) ? [{ ...open, left: true }] : [];
  const all = [...near, ...later.values(), ...left].filter(({ id }) => !blocked.has(id));
  const words = search.toLowerCase().split(/\s+/);
  const found = all.filter((one) => {
    const { text, tags } = cardOf(one);
    const said = [aliasOf(one), text, ...tags].join(" ").toLowerCase();
    return words.every((word) => said.includes(word));
  });
  const update = `The list is next updated at ${live.discovery.clock(next)}.`;
  if (all.length === 0 && !pages.more) {
    return html`<div class="card" id="strangers-empty"><p><b>No one to show yet.</b> To protect everyone’s location, people appear only
      where at least ${min_people} ${pool ? "members of this group" : "people"} have turned on Discover in the same square. Friends are not listed here.</p>
      <p class="sub">${update}</p></div>`;
  }
  return html`
    <div class="field search"><input id="strangers-search" inputmode="search" aria-label="Search aliases and cards" placeholder="Search aliases and cards" autocomplete="off"
      value=${search} onInput=${(/** @type {import("./types.js").FieldEvent} */ e) => setSearch(e.currentTarget.value)} /></div>
    <p class="hint" role="status">${found.length === 0 && `No one ${pages.more ? "loaded so far " : ""}matches your search.`}</p>
    ${byDistance(found).map(([title, people]) => html`<${Group} key=${title} live=${live} title=${title} people=${people} open=${open?.id} onOpen=${setOpen} />`)}
    ${pages.more && html`<button class="plain wide" id="strangers-more" onClick=${pages.next}>Load more people</button>`}
    <p class="hint">${pages.error && `Some people could not be loaded. ${pages.error} `}${update}</p>`;
}

/** @param {{live: Live, title: string, people: Stranger[], open?: string, onOpen: (stranger?: Stranger) => void}} props */
function Group({ live, title, people, open, onOpen }) {
  const [most, setMost] = useState(firstRows);
  const shown = people.filter(({ id }, i) => i < most || id === open);
  return html`<section aria-label=${title}>
    <h2 class="section">${title} · <span class="count">${people.length}</span></h2>
    <ul class="rows">${shown.map((one) => html`<${StrangerRow} key=${one.id} live=${live} stranger=${one} open=${one.id === open} onOpen=${onOpen} />`)}</ul>
    ${people.length > shown.length && html`<button class="plain wide" onClick=${() => setMost(most + moreRows)}>Show more<span class="hidden"> people ${title}</span></button>`}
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
      <span class="who"><bdi class="name">${aliasOf(block)}</bdi><span class="sub">${new Date(block.created).toLocaleString([], { dateStyle: "medium", timeStyle: "short" })}</span></span>
      <button class="plain" onClick=${() => discovery.unblock(block)}>Unblock<span class="hidden"> ${aliasOf(block)}</span></button>
      <${ReportButton} live=${live} id=${block.id} name=${aliasOf(block)} /></li>`)}</ul>
  </details>`;
}

/** @param {{live: Live}} props */
function Undo({ live }) {
  const { discovery } = live;
  const block = discovery.lastBlock;
  const button = useRef(/** @type {HTMLElement | null} */ (null));
  // The row that had the focus is gone.
  useLayoutEffect(() => void (document.activeElement === document.body && button.current?.focus()), [block]);
  useEffect(() => () => discovery.dismissUndo(), []);
  return block && html`<div class="undo" id="strangers-undo"><span class="who"><span><bdi>${aliasOf(block)}</bdi> is blocked.</span></span>
    <button class="plain" ref=${button} onClick=${() => discovery.unblock(block)}>Undo</button>
    <${ReportButton} live=${live} id=${block.person} name=${aliasOf(block)} />
    <button class="plain" aria-label="Dismiss" onClick=${() => discovery.dismissUndo()}>×</button></div>`;
}
