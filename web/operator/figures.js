// The cards, charts and tables that show the node's figures.
import { $, h, say, table } from "./dom.js";
import { age, bytes, count, duration, latency, rate } from "./format.js";
import { chart } from "./chart.js";

const percent = (part, all) => (all > 0 ? `${part > 0 && part < all / 200 ? "<1" : Math.round((100 * part) / all)}%` : "–");

/** The cards: title, value, what stands below, and when it is a warning. */
const cards = [
  { title: "Connections", value: (s) => count(s.live.connections), note: (s) => `open file limit ${count(s.process.most_files)}` },
  { title: "Users", value: (s) => count(s.live.users), note: states },
  { title: "Fixes per second", value: (s) => rate(s.live.fixes_per_s), note: (s) => `${rate(s.history.committed_per_s)} stored per second` },
  {
    title: "Deliveries per second",
    value: (s) => rate(s.live.owed_per_s),
    note: (s) => `${percent(s.live.avoided_per_s, s.live.owed_per_s + s.live.avoided_per_s)} avoided by quiet zones`,
  },
  {
    title: "Delivery latency, p99",
    value: (s) => latency(s.live.push_p99_s),
    note: (s) => `median ${latency(s.live.push_p50_s)}`,
    bad: (s) => s.live.push_p99_s > 1,
  },
  {
    title: "Storage latency, p99",
    value: (s) => latency(s.live.ack_p99_s),
    note: (s) => (s.history.lag_s > 1 ? `${count(s.history.queued_rows)} queued, oldest ${latency(s.history.lag_s)}` : `median ${latency(s.live.ack_p50_s)}`),
    bad: (s) => s.live.ack_p99_s > 1 || s.history.lag_s > 5,
  },
  {
    title: "Memory",
    value: (s) => bytes(s.process.resident_bytes || s.process.heap_bytes),
    note: (s) => (s.process.limit_bytes ? `limit ${bytes(s.process.limit_bytes)}` : `heap ${bytes(s.process.heap_bytes)}, no limit`),
    bad: (s) => s.process.limit_bytes > 0 && s.process.resident_bytes > 0.9 * s.process.limit_bytes,
  },
  {
    title: "CPU",
    value: (s) => `${percent(s.process.cpu_cores, cores(s))}`,
    note: (s) => `of ${cores(s)} cores, ${count(s.process.goroutines)} goroutines`,
    bad: (s) => s.process.cpu_cores > 0.9 * cores(s),
  },
];

/** The cores that the node may use: a cgroup's quota can be less than Go's threads. */
function cores(s) {
  return Math.min(s.process.all_cores, s.process.quota_cores || Infinity);
}

/** The states of the users: of all, or of a sample. */
function states(s) {
  const of = s.live.users_by_state_sampled;
  if (!of.of) return "states not sampled yet";
  const parts = ["live", "idle", "stale"].filter((name) => of[name] > 0);
  return parts.map((name) => `${percent(of[name], of.of)} ${name}`).join(", ") + (of.of < s.live.users ? ` (sample of ${of.of})` : "");
}

const cardParts = cards.map((card) => {
  const value = h("dd", { class: "value" }, "–");
  const note = h("dd", { class: "note" }, " ");
  const box = h("div", { class: "card" }, h("dt", {}, card.title), value, note);
  $("cards").append(box);
  return { ...card, box, parts: { value, note } };
});

const charts = [
  { title: "Connections and users", unit: "", least: 4, write: (v) => (v === null ? "–" : count(v)), lines: [{ name: "connections", column: "connections", look: 0 }, { name: "users", column: "users", look: 1 }] },
  { title: "Fixes", unit: "per second", least: 1, write: (v) => (v === null ? "–" : rate(v)), lines: [{ name: "fixes", column: "fixes_per_s", look: 0 }] },
  {
    title: "Deliveries",
    unit: "per second",
    least: 4,
    write: (v) => (v === null ? "–" : rate(v)),
    lines: [{ name: "required", column: "owed_per_s", look: 0 }, { name: "avoided by quiet zones", column: "avoided_per_s", look: 1 }],
  },
  {
    title: "Latency",
    unit: "p99 and median",
    log: true,
    least: 0.0001,
    write: latency,
    lines: [
      { name: "storage p99", column: "ack_p99_s", look: 0 },
      { name: "storage median", column: "ack_p50_s", look: 2 },
      { name: "delivery p99", column: "push_p99_s", look: 1 },
      { name: "delivery median", column: "push_p50_s", look: 3 },
    ],
  },
].map((spec) => {
  const c = chart(spec);
  $("charts").append(c.figure);
  return c;
});

/** A link to what a code means. */
const meaning = (r) => (r.anchor ? h("a", { href: `./operator/codes.html#${r.anchor}` }, r.code) : h("span", {}, r.code));

function fill(s) {
  const box = (q) => ({
    update(cell) {
      if (!q.bound) return say(cell, "–");
      const part = q.depth / q.bound;
      let meter = cell.firstElementChild;
      if (!meter) {
        meter = h("meter", { min: 0, max: 1, low: 0.25, high: 0.75, optimum: 0, "aria-label": `${q.name}, usage` });
        cell.append(meter, h("span", { class: "muted" }));
      }
      meter.value = part;
      say(cell.lastElementChild, ` ${percent(q.depth, q.bound)}`);
    },
  });
  table($("queues").tBodies[0], s.queues, (q) => q.name, (q) => [q.name, count(q.depth), q.bound ? count(q.bound) : "–", box(q), q.drops === null ? "–" : count(q.drops), q.full], "No queues.");
  const ended = (r) => [meaning(r), `${r.name ? `${r.name}: ` : ""}${r.sentence}`, rate(r.per_s), count(r.total)];
  table($("closes").tBodies[0], s.closes, (r) => r.code, ended, "No connections have closed yet.");
  const kinds = { upgrade: "connection", message: "message", fix: "fix", actor: "actor message", http: "HTTP request" };
  const refused = (r) => [kinds[r.kind], meaning(r), r.sentence, rate(r.per_s), count(r.total)];
  table($("refusals").tBodies[0], s.refusals, (r) => `${r.kind} ${r.code}`, refused, "No rejections.");
}

/** Shows a snapshot and the history so far (by columns, oldest first). */
export function show(s, history) {
  say($("instance"), s.node.instance);
  say($("uptime"), `up ${duration(s.node.uptime_s)}`);
  say($("version"), s.node.version);
  for (const { value, note, bad, box, parts } of cardParts) {
    say(parts.value, value(s));
    say(parts.note, note(s));
    box.classList.toggle("bad", Boolean(bad?.(s)));
  }
  for (const c of charts) c.show(history);
  fill(s);
}

/** Shows the answer of GET /v1/cluster. A node without Redis has nothing to show. */
export function showCluster(c) {
  const links = new Map(c.links.map((l) => [l.peer, l.up]));
  const cells = (m) => {
    const silent = m.state === "suspect" || m.state === "dead";
    const counts = [m.users, m.rooms, m.cells, m.links].map((n) => (silent ? "–" : count(n)));
    const link = links.get(m.instance) ? "up" : "down";
    const usage = [m.cpu, m.memory, m.files].map((share) => (share === null ? "–" : percent(share, 1)));
    return [m.node, m.state, ...counts, ...usage, m.self ? "this node" : link, m.link ?? "–", m.version ?? "–"];
  };
  const users = c.members.reduce((sum, m) => sum + m.users, 0);
  say($("now-title"), c.members.length > 1 ? `This node only (${c.members.find((m) => m.self).node})` : "This node");
  say($("cluster-title"), `Cluster: ${count(users)} ${users === 1 ? "user" : "users"} online`);
  $("cluster").hidden = !c.reaper;
  table($("members").tBodies[0], c.members, (m) => m.instance, cells, "");
  const added = c.members.flatMap((m) => Object.entries(m.actors ?? {}).map(([kind, n]) => `${kind} on ${m.node}: ${count(n)}`));
  say($("cluster-actors"), added.length ? `Application actors: ${added.join("; ")}.` : "");
  say($("cluster-partial"), c.partial ? `No response from ${c.partial.join(", ")}.` : "");
  const r = c.last_reap;
  const reaped = r
    ? `Last failed instance cleaned up: ${r.instance} (rooms: ${count(r.rooms)}, peers: ${count(r.peers)}), ${age(r.at, Date.now())}, because ${r.detail}.`
    : "No running node has cleaned up a failed instance.";
  say($("cluster-reaper"), `Reaper lease: ${c.lease?.holder ?? "free"}. ${reaped}`);
}
