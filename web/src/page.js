// The map with all that lies over it, for one user.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { seenBy } from "./allowed.js";
import { ArrivalsPrompt } from "./arrivals.js";
import "./blanks.js";
import { base, config } from "./config.js";
import "./confirm.css";
import { Conversation, useNotifiedGreeting } from "./conversation.js";
import { Devices } from "./devices.js";
import { Edges } from "./edges.js";
import { Avatar, People } from "./friends.js";
import { html } from "./html.js";
import { Introductions, useIntroductions } from "./introductions.js";
import { InviteBrowser, InviteMember, NewBrowsers, useInvite } from "./invites.js";
import { LeaveButton } from "./leave.js";
import { Banner, Chip } from "./link.js";
import { useFollowLinks } from "./links.js";
import { KithMap } from "./map.js";
import { LastingMatchesBar } from "./match.js";
import { Another, Me } from "./me.js";
import { MyPlaces, reveal, usePlaces } from "./myplaces.js";
import { lastSection, useNavigation } from "./navigation.js";
import { Nodes } from "./nodes.js";
import { NotificationsPrompt, NotificationWarnings, usePush } from "./notifications.js";
import { Offers } from "./offers.js";
import { keepPageSaved } from "./offline.js";
import { StrangersBar } from "./optin.js";
import { paced } from "./paced.js";
import { isLost } from "./push.js";
import { RemainingDialog } from "./remaining.js";
import { ReportDialog } from "./report.js";
import { RoomsBar } from "./roomprivacy.js";
import { Rooms } from "./rooms.js";
import { isAttendee, landsOnDiscover, sectionsOf } from "./sections.js";
import { drawSheet, next, yieldToNotices } from "./sheet.js";
import { SOSBanners, SOSButton, coveredBySOS, useSOS } from "./sos.js";
import { Discover, Undo } from "./strangers.js";
import { More, Tabs } from "./tabs.js";
import { Toasts } from "./toasts.js";
import { Track } from "./track.js";
import { ChoiceBanners } from "./unconfirmed.js";
import { unread } from "./unread.js";
import { UnsentBar } from "./unsentbar.js";
import { ByHand, WhereAmI } from "./where.js";
import { Brand } from "./who.js";
import { WhoSees } from "./whosees.js";

/** The panel is drawn at most this often, and once a second for the ages. */
const drawMs = 120;
/** The same where more people move than anybody can read. */
const crowdMs = 700;
const crowd = 100;

export function Page({ town, offered, licences, onSwitch, onErased, invited, onInviteDone }) {
  const { live, pin, said } = town;
  const [, redraw] = useState(0);
  const [chosenTab, chooseTab] = useState(invited || live.me.guest ? "rooms" : lastSection(live)); // "" until the user chooses one
  const tab = chosenTab || "people";
  const [selected, setSelected] = useState("");
  const [listSheet, setListSheet] = useState(tab === "discover" ? "tall" : "half");
  useNavigation(live, tab);
  const conversation = live.greetings.open;
  const sheet = conversation ? "tall" : listSheet;
  // A conversation fills the sheet, so it closes when the user turns to a tab or to the map.
  const setTab = (id) => {
    live.greetings.show("");
    chooseTab(id);
  };
  const setSheet = (height) => {
    if (height !== "tall") live.greetings.show("");
    setListSheet(height);
  };
  const [map, setMap] = useState(null);
  const [askWhere, setAskWhere] = useState(true);
  const [asksWho, setAsksWho] = useState(false);
  const [newKey, setNewKey] = useState(null);
  const page = useRef(null);
  const panel = useRef(null);
  const element = useRef(null);
  const shown = useRef(null); // the map, for whom a render is too late
  const [places, sos, push] = [usePlaces(live, map), useSOS(live, pin), usePush(live)];
  const links = useFollowLinks(live);
  const introductions = useIntroductions(live);
  const [memberInvite, browserInvite] = [useInvite(live), useInvite(live)];
  useEffect(() => void ((memberInvite.invite || browserInvite.invite) && setSheet("tall")), [memberInvite.invite, browserInvite.invite]);
  useEffect(() => keepPageSaved(live, base()), []);
  useEffect(() => drawSheet(page.current, panel.current, sheet, setSheet), [sheet]);
  useEffect(() => yieldToNotices(page.current), []);

  /** peer is given by a row of a room; a pin of the room also opens its row there. */
  const select = (user, peer = shown.current.people.peers.get(user)) => {
    if (user && user === live.me.user && !peer) return showTab("me");
    setSelected(user);
    shown.current.select(user);
    if (!user) return;
    showTab(peer ? "rooms" : "people");
    const item = shown.current.people.locate(user) ?? peer;
    if (item) shown.current.visit(item);
  };
  const showTab = (id) => {
    setTab(id);
    setSheet((height) => (height === "low" ? "half" : height));
  };
  /** @param {string} id of the element to focus */
  const openMe = (id) => {
    setTab("me");
    setSheet("tall");
    requestAnimationFrame(() => {
      document.getElementById(id)?.focus();
      document.getElementById(id)?.scrollIntoView({ block: "center" });
    });
  };
  const showAll = () => {
    if (sheet === "tall") setSheet("half");
    const others = tab === "rooms" ? map.people.peers.values() : live.located;
    map.showAll([pin.at, ...others].filter(Boolean));
  };
  const showSOS = (at) => {
    if (sheet === "tall") setSheet("half");
    setAskWhere(false); // it would cover the marker on a phone
    map.showAll([at]);
  };
  const showOffer = (offer) => {
    setSheet("half");
    setAskWhere(false);
    reveal(map, offer);
  };
  const openTab = (id) => {
    if (selected && id === "rooms" && tab !== id) select(""); // or the room would open at this person's card
    setTab(id);
    if (id === "discover") setSheet("tall"); // strangers are not on the map
    else if (id === "track" || tab === "discover" || sheet === "low") setSheet("half");
  };
  useNotifiedGreeting((id) => {
    if (live.me.guest) return;
    openTab("discover");
    live.greetings.show(id);
  });
  const loaded = Boolean(live.mine.friends);
  useLayoutEffect(() => void (!chosenTab && !conversation && landsOnDiscover(live) && openTab("discover")), [loaded]);
  useEffect(() => void (invited && showTab("rooms")), [invited]);
  useEffect(() => {
    shown.current = new KithMap(element.current, town, () => ({ ...cover(panel.current), top: coveredBySOS() }), select);
    setMap(shown.current);
    const draw = paced(() => redraw((n) => n + 1), () => (live.near.size + live.far.size > crowd ? crowdMs : drawMs));
    said.changed = draw;
    const offs = [live.on("change", draw), pin.on(draw)];
    const ages = setInterval(() => document.hidden || draw(), 1000);
    const resized = new ResizeObserver(() => shown.current.people.wake()); // the sheet covers and uncovers pins
    resized.observe(panel.current);
    return () => {
      resized.disconnect();
      clearInterval(ages);
      for (const off of offs) off();
      shown.current.shut();
    };
  }, [town]);

  const messages = [...live.client.rooms.values()].reduce((n, room) => n + unread(room, live.me.user).length, 0);
  const greetings = live.greetings.all.filter((greeting) => live.greetings.isUnread(greeting)).length;
  const { reporting } = live.discovery;
  const nowhere = (pin.server === null || (pin.stale && !pin.following)) && !pin.byHand;
  const findMe = pin.at ? "Centre on my location" : "Share my location";
  const offers = html`<${Offers} live=${live} offers=${places.offers} onChange=${places.read} onShow=${showOffer} />`;
  const notifications = html`<${NotificationsPrompt} live=${live} push=${push} />`;
  const pushLost = isLost(live.me.user); // this warning precedes the people, because an SOS would be missed
  const messagePrompt = html`<${NotificationsPrompt} live=${live} push=${push} messages />`;
  const leave = html`<${LeaveButton} live=${live} pin=${pin} links=${links} />`;
  const usesPlaces = places.offers.length > 0 || places.all?.length > 0;
  const sections = sectionsOf(live, { rooms: Boolean(invited) || live.client.rooms.size > 0 || live.roomEnd !== "", places: usesPlaces });
  useEffect(() => void (loaded && live.personal.set("sections", sections)), [loaded, JSON.stringify(sections)]);
  const { tabs, more } = (!loaded && live.personal.get("sections")) || sections; // a page that starts offline keeps its tabs
  const waiting = { people: live.discovery.otherRequests.length + introductions.open.length, discover: greetings, rooms: messages, places: places.offers.length };
  const shownTab = tabs.some(([id]) => id === tab) ? tab : "me"; // the other sections are opened from there
  // The people come with what the question must disclose, and decide whether Discover asks it instead.
  const asksWhere = nowhere && askWhere && (loaded || live.me.guest) && !["track", "places", "discover"].includes(tab);
  const locate = (user) => {
    select(user, null);
    setSheet("half");
  };
  return html`
    <a class="skip" href="#panel">Skip to the list</a>
    <main class="page sheet-${sheet} ${tab === "discover" ? "mapless" : ""}" ref=${page}>
      <div class="map" id="map" ref=${element} role="region" aria-label="Map"></div>
      ${map && html`<${Edges} live=${live} pin=${pin} map=${map} onSelect=${select} />`}
      <div class="notices">${map && html`<${SOSBanners} live=${live} map=${map} sos=${sos} onShow=${showSOS} />`}
        <${ChoiceBanners} live=${live} />
        <${NewBrowsers} live=${live} onReview=${() => openMe("devices-title")} />
        ${map?.tilesFail && html`<div class="banner" id="no-tiles" role="status"><p>The street map could not be loaded. Positions are still up to date.</p></div>`}
        <${Banner} live=${live} />${pin.byHand && !pin.demo && !pin.at && html`<${ByHand} pin=${pin} map=${map} />`}
        ${asksWhere && html`<${WhereAmI} pin=${pin} live=${live} onClose=${() => setAskWhere(false)} onApp=${() => openMe("device-name")} />`}
        <${Toasts} live=${live} said=${said} onSelect=${select} /></div>
      <button class="float self" id="self" onClick=${() => setTab("me")}>
        <${Avatar} live=${live} self=${true} /><span class="who"><span class="name">${live.self.name}</span><span class="sub">${seenBy(live, pin)}</span></span>
      </button>
      ${links.button}
      <div class="float tools">
        ${(pin.at || (nowhere && !askWhere)) && html`<button id="find-me" aria-label=${findMe} title=${findMe} onClick=${() => (pin.at ? map.findMe() : setAskWhere(true))}><svg viewBox="0 0 24 24" aria-hidden="true"><circle cx="12" cy="12" r="7.5" /><circle cx="12" cy="12" r="3" class="full" /><path d="M12 1.5v4M12 18.5v4M1.5 12h4M18.5 12h4" /></svg></button>`}
        <button class="zoom" aria-label="Zoom in" onClick=${() => map.zoom(1)}>+</button>
        <button class="zoom" aria-label="Zoom out" onClick=${() => map.zoom(-1)}>−</button>
      </div>
      <section class="panel" id="panel" ref=${panel} aria-label="Friends and settings" tabindex="-1">
        <div class="top">
          <button class="handle" aria-expanded=${sheet === "tall"} onClick=${() => setSheet(next(sheet))}><span class="hidden">${sheet === "tall" ? "Show more of the map" : "Show more of the list"}</span></button>
          <header class="head"><h1><${Brand} /></h1><${Chip} live=${live} pin=${pin} onOpen=${() => setAsksWho(true)} /></header>
        </div>
        ${conversation && html`<${Conversation} live=${live} notify=${messagePrompt} onLocate=${locate} ...${conversation} />`}
        <div class="bars" hidden=${Boolean(conversation)}>
          ${config.nodes && html`<${Nodes} live=${live} />`}
          ${tab !== "discover" && html`<${StrangersBar} live=${live} leave=${leave} />`}
          <${UnsentBar} live=${live} />
          <${LastingMatchesBar} live=${live} />
          ${links.bar}
          ${tab !== "rooms" && html`<${RoomsBar} live=${live} onOpen=${() => openTab("rooms")} />`}
        </div>
        <div key=${tab} class="body" role="tabpanel" id="tab-panel" aria-labelledby=${`tab-${shownTab}`} tabindex="0" hidden=${Boolean(conversation)}>
          ${tab === "people" && html`<${NotificationWarnings} live=${live} push=${push} onReview=${() => openMe("notifications-title")} />`}
          ${tab === "people" && pushLost && notifications}
          ${tab === "people" && html`<${Introductions} live=${live} introductions=${introductions} />`}
          ${tab === "places" && !places.draft && offers}
          ${tab === "people" && html`<${People} live=${live} pin=${pin} selected=${selected} onSelect=${select} onShowAll=${showAll}
              prompts=${!memberInvite.invite && html`${offers}${!pushLost && notifications}${(usesPlaces || !isAttendee(live)) && html`<${ArrivalsPrompt} live=${live} />`}`} invite=${html`<${InviteMember} live=${live} inviting=${memberInvite} />`} />
            ${offered.length > 1 && html`<div class="card try"><p><b>Try both sides.</b> Stay signed in as ${live.self.name} here, and open another user in a second tab.</p><${Another} live=${live} offered=${offered} /></div>`}`}
          ${tab === "discover" && html`<${Discover} live=${live} pin=${pin} leave=${leave} notify=${!conversation && messagePrompt} />`}
          ${tab === "rooms" && map && html`<${Rooms} live=${live} pin=${pin} map=${map} invited=${invited} onInviteDone=${onInviteDone} selected=${selected} onSelect=${select} onShowAll=${showAll} />`}
          ${tab === "places" && map && html`<${MyPlaces} live=${live} map=${map} pin=${pin} places=${places} onShowMap=${() => setSheet("half")} />`}
          ${tab === "track" && map && html`<${Track} live=${live} map=${map} places=${places.all} />`}
          ${tab === "me" && html`<${Me} live=${live} pin=${pin} map=${() => map} offered=${offered} licences=${licences} onSwitch=${onSwitch} onErased=${onErased} push=${push}
            more=${html`<${More} sections=${more} onOpen=${openTab} />`}
            devices=${html`<${Devices} live=${live} created=${newKey} onCreated=${setNewKey}><${InviteBrowser} live=${live} inviting=${browserInvite} /><//>`} />`}
        </div>
        <${Undo} key=${`undo ${tab}`} live=${live} />
        <div class="foot"><${Tabs} tabs=${tabs} waiting=${waiting} tab=${shownTab} onTab=${openTab} />${!live.me.guest && html`<${SOSButton} live=${live} located=${Boolean(pin.at) && !pin.stale} sos=${sos} />`}</div>
      </section>
    </main>
    ${asksWho && html`<${WhoSees} live=${live} pin=${pin} links=${links} leave=${leave} onClose=${() => setAsksWho(false)} />`}
    ${reporting && html`<${ReportDialog} key=${reporting.id} live=${live} person=${reporting} />`}
    ${live.parting && !reporting && html`<${RemainingDialog} key=${live.parting} live=${live} parting=${live.parting} links=${links.active} onEndLink=${links.end} />`}
    <div class="hidden" id="said" role="status" aria-live="polite">${said.sentence}</div>`;
}

/** How much of the map the panel covers, pixels: of its right side, or of its bottom on a phone. A tall sheet is lowered before anyone looks. */
function cover(panel) {
  if (!panel) return { right: 0, bottom: 0 }; // the map may paint once more after the page is gone
  const { left, top } = panel.getBoundingClientRect();
  return left > innerWidth / 4 ? { right: innerWidth - left, bottom: 0 } : { right: 0, bottom: Math.min(innerHeight - top, innerHeight / 2) };
}
