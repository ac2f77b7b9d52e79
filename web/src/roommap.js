// The people of a room and its pins on the map, at any distance.
import { ago, nearestCopy } from "./geo.js";
import { isVague } from "./precision.js";

/** A room's pins in the shape of its peers. No user id contains a space. */
export const flagsOf = (room) => (room?.pins ?? []).map(({ key, name, lat, lng }) => ({
  user: `pin ${key}`, lat, lng, look: { name: name || key, letter: "⚑", color: "#0c7a70", ink: "#ffffff" },
}));

/** The people of a room who are offline, in the shape of friends' last known positions. */
export const absentOf = (room) => [...(room?.absent.values() ?? [])].map((peer) => ({ ...peer, state: "offline" }));

const isLocated = ({ lat }) => Number.isFinite(lat);

/** Without seconds, so that the map is rarely repainted for it. */
const ageText = (ms) => (ms < 60_000 ? "<1 min ago" : ago(ms));

export class RoomMap {
  /** view is the KithMap. */
  constructor(view, live) {
    Object.assign(this, { view, live, map: view.map });
  }

  /** Shows these and nothing else; room undefined = nothing. */
  show(room) {
    const absent = absentOf(room).filter(isLocated).map((peer) => ({ ...peer, age: ageText(this.live.now() - peer.ts) }));
    const ages = absent.map(({ age }) => age).join();
    if (room === this.room && ages === this.ages) return;
    Object.assign(this, { room, ages });
    const others = [...(room?.peers.values() ?? []), ...absent].filter((peer) => peer.user !== this.live.client.user && isLocated(peer));
    this.view.people.setPeers(new Map([...others, ...flagsOf(room)].map((item) => [item.user, item])));
    this.reach(room);
  }

  /** Brings the people of a room into sight when it is looked at first, if none of them is. */
  reach(room) {
    const places = [...(room?.peers.values() ?? []), ...absentOf(room), ...(room?.pins ?? [])].filter(isLocated);
    if (!places.length || this.reached === room.room) return;
    this.reached = room.room;
    const near = places.map(({ lat, lng }) => [lat, nearestCopy(lng, this.map.getCenter().lng)]);
    if (this.map.getZoom() < 9 || places.some(isVague) || !near.some((at) => this.map.getBounds().contains(at))) this.view.fitAll(places);
  }

  shut() {
    this.view.people.setPeers(new Map());
  }
}
