// The people of a room and its pins on the map, at any distance.
import { nearestCopy } from "./geo.js";
import { isVague } from "./precision.js";

/** A room's pins in the shape of its peers. No user id contains a space. */
export const flagsOf = (room) => (room?.pins ?? []).map(({ key, name, lat, lng }) => ({
  user: `pin ${key}`, lat, lng, look: { name: name || key, letter: "⚑", color: "#0c7a70", ink: "#ffffff" },
}));

export class RoomMap {
  /** view is the KithMap. */
  constructor(view, live) {
    Object.assign(this, { view, live, map: view.map });
  }

  /** Shows these and nothing else; room undefined = nothing. */
  show(room) {
    if (room === this.room) return;
    this.room = room;
    const others = [...(room?.peers.values() ?? [])].filter(({ user, lat }) => user !== this.live.client.user && Number.isFinite(lat));
    this.view.people.setPeers(new Map([...others, ...flagsOf(room)].map((item) => [item.user, item])));
    this.reach(room);
  }

  /** Brings the people of a room into sight when it is looked at first, if none of them is. */
  reach(room) {
    const places = [...(room?.peers.values() ?? []), ...(room?.pins ?? [])].filter(({ lat }) => Number.isFinite(lat));
    if (!places.length || this.reached === room.room) return;
    this.reached = room.room;
    const near = places.map(({ lat, lng }) => [lat, nearestCopy(lng, this.map.getCenter().lng)]);
    if (this.map.getZoom() < 9 || places.some(isVague) || !near.some((at) => this.map.getBounds().contains(at))) this.view.fitAll(places);
  }

  shut() {
    this.view.people.setPeers(new Map());
  }
}
