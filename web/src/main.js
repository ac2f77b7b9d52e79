// The start of the page, and who uses it: signing in, switching and signing out.
import { render } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { messageOf } from "./api.js";
import { isSuspension, watchEnding } from "./ending.js";
import { Door, deadLink, forgetGuest, guestBefore, takeInvite } from "./guest.js";
import { html } from "./html.js";
import { follow, forget, person, personas, remember, takeLink, userOf } from "./identity.js";
import { SignOut } from "./leaving.js";
import { Live } from "./live.js";
import { Page } from "./page.js";
import { Pin } from "./pin.js";
import { forgetNtfy, leaveNtfy } from "./ntfy.js";
import { forgetPush, unsubscribe } from "./push.js";
import { Said } from "./said.js";
import { dropInvite, isKey, resume, signOut, takeSignIn } from "./session.js";
import { SignIn } from "./signin.js";
import { titleOf } from "./sos.js";
import { chooseUnits } from "./units.js";
import { followSecret } from "./followsecret.js";
import { showViewer } from "./viewer.js";
import { IsThisYou, NoRoom, Suspended, Who } from "./who.js";
import "./style.css"; // after Leaflet's, which it changes
import "./alerts.css";
import "./largetext.css";

/** On a stalled network the page opens after this time, so that an SOS or a hide can be queued. */
const resumeMs = 3000;

const root = document.getElementById("app");

let towns = 0;

function settle(me) {
  if (!me) return null;
  if (me.kept) {
    forget();
    forgetGuest();
  } else if (!me.guest) remember(me.token);
  const live = new Live(me);
  const pin = new Pin(live);
  return { live, pin, said: new Said(live, () => {}), key: ++towns };
}

function App({ offered, first, door }) {
  const [invited, setInvited] = useState(door);
  const [signIn, setSignIn] = useState(false);
  const [town, setTown] = useState(() => settle(first.ask || first.invite !== null ? null : first.me));
  const [invite, setInvite] = useState(first.invite); // of a sign-in link
  const [notice, setNotice] = useState(first.notice);
  const [noRoom, setNoRoom] = useState(""); // why a guest is not in the room
  const before = useRef(first.me); // who to be if a link is declined
  const [asked, setAsked] = useState(first.ask); // the token of a link
  const [broken, setBroken] = useState(first.broken);
  const [suspended, setSuspended] = useState(first.suspended && !first.me);
  const be = (me) => {
    town?.pin.shut();
    town?.live.shut();
    setAsked(null);
    setInvite(null);
    dropInvite("signin");
    setBroken(false);
    setNotice("");
    setNoRoom("");
    setSuspended(false);
    if (me?.guest) setInvited(null); // the guest has it
    before.current = me;
    const settled = settle(me);
    setTown(settled);
    return settled;
  };
  const endInvite = () => {
    setInvited(null);
    dropInvite("invite");
  };
  const reset = () => {
    be(null);
    forget();
    forgetGuest(town?.live.me.token);
    setInvited(town?.live.me.link ?? null); // the link may still admit a new guest
  };
  /** Ends the client for good. Resolves with a sentence about the choices that this discards, or "". */
  const discard = async ({ live, pin }) => {
    pin.shut();
    live.personal.clear();
    const { choices } = await live.client.signOut();
    return choices.length > 0 ? `The server did not confirm ${live.choices.describe(choices.map(({ message }) => message))}.` : "";
  };
  // A revoked browser or a removed guest must not keep the last positions on screen.
  const expel = (reason) => {
    const { live } = town;
    forgetPush(live.me.user).catch(() => {});
    forgetNtfy(live.me.user);
    discard(town).then((lost) => lost && setNotice((notice) => notice && `${notice} ${lost}`));
    if (live.me.guest && !live.me.user) dropInvite("invite"); // it was refused
    if (live.me.former) return be(live.me.former).live.set({ roomEnd: deadLink });
    reset();
    if (live.me.guest) setNoRoom(live.roomEnd || (live.me.user ? "You are no longer in the room." : "This link is no longer valid."));
    else setNotice(reason);
  };
  useEffect(() => town ? watchEnding(town.live, {
    suspended: () => (town.pin.stop(), setSuspended(true)),
    renewed: be,
    revoked: () => expel("This browser has been signed out."),
    signedOut: () => expel("You have signed out in another tab."),
  }) : undefined, [town]);
  useEffect(() => {
    let shown = "";
    const entitle = () => {
      const title = titleOf(town?.live);
      if (title !== shown) document.title = shown = title;
    };
    entitle();
    return town?.live.on("change", entitle);
  }, [town]);
  useEffect(() => {
    const onLink = () => {
      const code = takeSignIn();
      if (code !== null) return setInvite(code);
      const room = takeInvite();
      if (room) return setInvited(room);
      const link = takeLink();
      if (!link) return; // an anchor of the page
      const { me, ask, broken } = follow(link, offered);
      setBroken(broken);
      if (ask) setAsked(ask);
      else if (me && me.token !== town?.live.me.token) be(me);
    };
    addEventListener("hashchange", onLink);
    return () => removeEventListener("hashchange", onLink);
  }, [town]);
  const decline = () => {
    setAsked(null);
    setInvite(null);
    dropInvite("signin");
    if (!town) be(before.current);
  };
  const signedIn = (me) => {
    if (town && town.live.me.user !== me.user) discard(town);
    be(me);
  };
  if (invite !== null) return html`<${SignIn} key=${invite} invite=${invite} before=${before.current} onDone=${signedIn} onCancel=${decline} />`;
  if (asked) return html`<${IsThisYou} user=${userOf(asked)} before=${before.current} onYes=${() => be(person(asked, offered))} onNo=${decline} />`;
  const atDoor = invited && (town ? town.live.me.guest : !signIn); // a guest belongs to one room
  if (atDoor) return html`<${Door} key=${invited.invite} invited=${invited} former=${town?.live.me} onBecome=${be} onStay=${endInvite} onSignIn=${() => (be(null), setSignIn(true))} />`;
  if (noRoom && !invited) return html`<${NoRoom} reason=${noRoom} />`;
  if (!town && suspended) return html`<${Suspended} />`;
  if (!town) return html`<${Who} offered=${offered} broken=${broken} notice=${notice} onBecome=${be} />`;
  const leave = async () => {
    const { live } = town;
    await unsubscribe(live).catch(() => {});
    await leaveNtfy(live, AbortSignal.timeout(3000)).catch(() => {});
    try {
      await signOut(live.me.token); // first, because a user who stays signed in must keep the waiting choices
    } catch (e) {
      return live.emit("say", `You are still signed in. ${messageOf(e)}`);
    }
    forgetNtfy(live.me.user);
    live.emit("say", "Signing out…");
    const lost = await discard(town);
    if (before.current && before.current !== live.me) return; // a link has signed another user in meanwhile
    reset();
    setNotice(lost);
  };
  const erased = async () => {
    const { user, token } = town.live.me;
    forgetNtfy(user);
    await Promise.allSettled([signOut(token), discard(town), forgetPush(user)]);
    reset();
    setNotice("Your account has been deleted.");
  };
  if (suspended) return html`<${Suspended}><${SignOut} live=${town.live} onLeave=${leave} /><//>`;
  return html`<${Page} key=${town.key} town=${town} offered=${offered} licences=${root.dataset.licences} onSwitch=${leave} onErased=${erased} invited=${invited} onInviteDone=${endInvite} />`;
}

chooseUnits();
if (followSecret()) await showViewer(root);
// Before anything is waited for: a token leaves the address bar at once.
const [door, invite, link] = [takeInvite(), takeSignIn(), takeLink()];
let failure;
const [offered, session] = await Promise.all([
  personas().catch(() => []),
  resume(resumeMs).catch((error) => void (failure = error)),
]);
const notice = failure ? "Could not check whether you are signed in. Reload the page to try again." : "";
const first = { ...follow(takeLink() ?? link, offered), invite: takeSignIn() ?? invite, notice, suspended: isSuspension(failure?.message) };
first.me ??= follow(null, offered).me ?? (door ? null : guestBefore()) ?? session ?? null;
render(html`<${App} offered=${offered} first=${first} door=${door} />`, root);
