// Which sections of the page are tabs, and which are opened from Me.

/** @import { Live } from "./types.js" */
/** @typedef {[id: string, label: string]} Section */

const labels = { people: "People", discover: "Discover", rooms: "Rooms", places: "Places", track: "Track", me: "Me" };

/** Whether the user belongs to a pool of strangers, as at an event. @param {Live} live */
export const isAttendee = (live) => Boolean(live.settings?.strangers && live.mine.pools?.length);

/** Whether the page opens at Discover: there is one event, and nobody to show on the map. @param {Live} live */
export const landsOnDiscover = (live) => isAttendee(live) && live.mine.pools?.length === 1 && live.mine.friends?.size === 0;

/**
 * At most five tabs fit beside the SOS button. `more` has the other sections.
 * @param {Live} live @param {{rooms: boolean, places: boolean}} uses whether the user has any, or is offered one
 * @returns {{tabs: Section[], more: Section[]}}
 */
export function sectionsOf(live, uses) {
  /** @param {unknown[]} ids @returns {Section[]} */
  const named = (ids) => /** @type {(keyof typeof labels)[]} */ (ids.filter(Boolean)).map((id) => [id, labels[id]]);
  if (live.me.guest) return { tabs: named(["rooms", "me"]), more: [] };
  const discover = Boolean(live.settings?.strangers);
  const track = !discover && live.mine.history !== false;
  const tabs = isAttendee(live)
    ? ["discover", "people", uses.rooms && "rooms", uses.places && "places", "me"]
    : ["people", discover && "discover", "rooms", "places", track && "track", "me"];
  return { tabs: named(tabs), more: named(["rooms", "places", "track"].filter((id) => !tabs.includes(id))) };
}
