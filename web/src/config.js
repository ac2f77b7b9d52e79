// What the node says about the page: {dev, nodes, publicURL, radius, maxRadius, lastKnown, push, invites, introduce, backendFriends, mapFile, tiles: {url, attribution}}.
const meta = document.querySelector('meta[name="kith-config"]');

export const config = JSON.parse(meta?.content || "{}");

/** Where the page is. A proxy may serve it under a path prefix. */
export const base = () => new URL("./", location.href).href;

export const socketURL = () => `${base()}v1/ws`;

/** A link that the node has made to this page. Without node.public_url it knows only its own listener. */
export const publicLink = (link) => (config.publicURL ? link : base() + new URL(link).hash);
