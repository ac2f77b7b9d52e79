// The user's own opt-in to strangers: its form, and what it reveals.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { useRequest } from "./controls.js";
import { aliasOf, cardOf, reasonFor } from "./discovery.js";
import { Avatar } from "./friends.js";
import { longUnit } from "./geo.js";
import { html } from "./html.js";
import { limitOf } from "./limit.js";
import { retentionText } from "./retention.js";
import { Unconfirmed } from "./unconfirmed.js";

/** @import { Message } from "./choices.js" */
/** @import { FieldEvent, Live } from "./types.js" */

const hours = [1, 4, 8, 24];
/** The hours proposed in a pool, which is usually a day's event. */
const poolHours = 8;
const mostRemembered = 20;
const cardBytes = 512;
const noPool = "\n"; // no pool has this name

/** @param {Live} live */
export const offeredPools = (live) => [...new Set([...(live.mine.pools ?? []), live.discovery.lastPool].filter(Boolean))];

/** @typedef {{pool: string, hours?: string, linger?: boolean}} Terms The pool is "" for the public. */

/** The user's last choices in a pool. @param {Live} live @returns {Terms} */
const lastTerms = (live, pool = "") => live.personal.get("terms")?.find((/** @type {Terms} */ terms) => terms.pool === pool) ?? { pool };

/** @param {Live} live @param {Terms} terms */
function rememberTerms({ personal }, terms) {
  const others = (personal.get("terms") ?? []).filter((/** @type {Terms} */ { pool }) => pool !== terms.pool);
  personal.set("terms", [...others, terms].slice(-mostRemembered));
}

/** @param {string} [pool] */
const audienceOf = (pool) => (pool ? `Members of ${pool}` : "Strangers nearby");

/** Who learns what, and until when. @param {Live} live @param {{pool?: string, linger: boolean, until: number}} optIn */
function disclosure(live, { pool, linger, until }) {
  const { size, symbol } = longUnit();
  const side = Number(((live.settings?.cell_m ?? 1000) / size).toFixed(1));
  return `${audienceOf(pool)} see what you enter here, and where you are to about ${side}\u00a0${symbol}, until ${live.discovery.clock(until)}${linger ? ", even if you close this page" : " while you are online"}.`;
}

/** Whether others see the user, and until when. @param {{live: Live}} props */
function Status({ live }) {
  const { until = 0, pool } = live.client.strangers;
  const end = live.discovery.clock(until);
  return html`<span>${reasonFor(live).listed ? `${audienceOf(pool)} can see you until ${end}` : `Discover is on until ${end}, but you are not listed`}</span>
    <${Unconfirmed} live=${live} about=${(/** @type {Message} */ { type }) => type === "strangers"} />`;
}

/** Stays above the other tabs during the opt-in. @param {{live: Live, leave: unknown}} props */
export function StrangersBar({ live, leave }) {
  return live.client.strangers.on && html`<div class="bar" id="strangers-on"><span class="who"><${Status} live=${live} /></span>${leave}</div>`;
}

/** @param {{live: Live, title: unknown, leave: unknown, onEdit: () => void}} props */
export function OwnListing({ live, title, leave, onEdit }) {
  const alias = aliasOf(live.client.strangers);
  return html`<div id="strangers-on"><div class="heading">${title}${leave}</div>
    <div class="own" id="strangers-own"><${Avatar} user=${alias} />
      <span class="who"><span class="name">You are <bdi>${alias}</bdi></span><span class="sub who"><${Status} live=${live} /></span></span>
      <button class="plain" onClick=${onEdit}>Edit<span class="hidden"> your listing</span></button></div></div>`;
}

/**
 * Starts the opt-in, or changes it. The user's people must be loaded, because an invite's pools arrive with them.
 * @param {{live: Live, onStart: () => void, onClose: () => void}} props onStart is called within the tap, so it can ask for a permission
 */
export function OptInForm({ live, onStart, onClose }) {
  const now = live.client.strangers;
  const { text, tags } = cardOf(now);
  const pools = offeredPools(live);
  // A pool's member becomes public only by their own choice, which is "".
  const [entered, setEntered] = useState({
    name: now.name ?? "", text, tags: tags.join(", "), linger: now.on ? Boolean(now.linger) : undefined,
    pool: now.on ? now.pool || undefined : live.discovery.lastPool || pools[0], hours: now.on ? "" : undefined,
  });
  // What the user has not touched follows the pool.
  const last = lastTerms(live, entered.pool);
  const form = { ...entered, linger: entered.linger ?? last.linger ?? true, hours: entered.hours ?? last.hours ?? String(pools.length > 0 ? poolHours : 1) };
  const { busy, error, run } = useRequest();
  const alert = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => void (error && alert.current?.scrollIntoView({ block: "nearest" })), [error]);
  const [forbidden, setForbidden] = useState(false); // the server keeps a pool that the token no longer lists
  const undecided = forbidden && form.pool === undefined;
  const until = form.hours ? live.now() + Number(form.hours) * 3_600_000 : (now.until ?? 0);
  /** @param {"name" | "text" | "tags" | "pool" | "hours"} field */
  const bind = (field, event = "onInput") => ({ id: `strangers-${field}`, value: form[field], [event]: (/** @type {FieldEvent} */ e) => setEntered({ ...entered, [field]: e.currentTarget.value }) });
  /** @param {Event} e */
  const submit = (e) => {
    e.preventDefault();
    run(async () => {
      if (undecided) throw new Error("Choose who can see you.");
      const [text, tags] = [form.text.trim(), form.tags.split(",").map((tag) => tag.trim()).filter(Boolean)];
      const card = { ...(text && { text }), ...(tags.length > 0 && { tags }) };
      if (new Blob([JSON.stringify(card)]).size > cardBytes) throw new Error("Your listing is too long. Shorten “About you” or remove some interests.");
      const { linger, pool } = form;
      const for_s = form.hours ? Number(form.hours) * 3600 : Math.max(1, Math.floor((until - live.now()) / 1000));
      if (!now.on) onStart();
      await live.awake().meetStrangers({ for_s, name: form.name.trim(), pool, card, linger }).catch((/** @type {{code?: string}} */ error) => {
        if (error.code !== "forbidden") throw error;
        setForbidden(true);
        throw new Error("Your sign-in does not include this group. Sign in again, or choose who else can see you.");
      });
      rememberTerms(live, { pool: last.pool, hours: form.hours || last.hours, linger });
      onClose();
    });
  };
  const limits = { name: limitOf(form.name, 64), text: limitOf(form.text, 280) };
  const mustChoose = pools.length > 1 || forbidden;
  const group = html`<div class="field"><label for="strangers-pool">Who can see you</label>
    <select ...${bind("pool", "onChange")} value=${undecided ? noPool : (form.pool ?? "")}>${undecided && html`<option value=${noPool} disabled>Choose…</option>`}
      ${pools.map((pool) => html`<option value=${pool}>Only ${pool}</option>`)}<option value="">Everyone nearby</option></select></div>`;
  const friendsToo = !now.on && Boolean(live.mine.friends?.size) && !live.ghost;
  return html`<form class="optin inset" id="strangers-form" onSubmit=${submit}>
    <div class="field"><label for="strangers-name">Alias <span class="sub">shown instead of your name</span></label><input required ref=${limits.name.ref} autocomplete="off" enterkeyhint="go" ...${bind("name")} />${limits.name.counter}</div>
    <div class="field"><label for="strangers-text">About you <span class="sub">optional</span></label><input ref=${limits.text.ref} autocomplete="off" placeholder="What brings you here?" ...${bind("text")} />${limits.text.counter}</div>
    <div class="field"><label for="strangers-tags">Interests <span class="sub">optional</span></label><input autocomplete="off" autocapitalize="none" placeholder="chess, hiking" ...${bind("tags")} /></div>
    ${mustChoose && group}
    <details id="strangers-options" open=${now.on}><summary>Duration and privacy</summary>
      <div class="field"><label for="strangers-hours">Duration</label>
        <select ...${bind("hours", "onChange")}>${now.on && html`<option value="">Until ${live.discovery.clock(now.until ?? 0)}</option>`}
          ${hours.map((n) => html`<option value=${n}>For ${n === 1 ? "1 hour" : `${n} hours`}</option>`)}</select></div>
      ${!mustChoose && pools.length > 0 && group}
      <label class="switch"><span class="who"><span class="name">Stay listed when I close this page</span></span>
        <input type="checkbox" role="switch" id="strangers-linger" checked=${form.linger} onChange=${() => setEntered({ ...entered, linger: !form.linger })} /><span class="track" aria-hidden="true"></span></label>
      <p class="sub">Only people who have turned on Discover see you, and they get a rough distance, never your position. They can recognize an alias or text that you reuse.</p>
    </details>
    <p class="terms" id="strangers-terms">${disclosure(live, { ...form, until })} ${friendsToo && "Friends you share with see your location too. "}${retentionText(live)}</p>
    <p class="wrong" role="alert" ref=${alert}>${error}</p>
    <div class="buttons"><button class="primary" id="strangers-join" disabled=${busy}>${now.on ? "Save" : form.pool ? html`Join <bdi>${form.pool}</bdi>` : "Turn on Discover"}</button>
      ${now.on && html`<button type="button" class="plain" onClick=${onClose}>Cancel</button>`}</div>
  </form>`;
}
