// What the server keeps of the user's positions. The page says so wherever it asks for one.
import { config } from "./config.js";

/** @import { Live } from "./types.js" */

/** A guest has been told at the door, and gets "". @param {Live} live */
export function retentionText({ me, mine: { history } }) {
  if (me.guest) return "";
  if (history === undefined) return "This server may store your exact track."; // not read yet
  if (history) return "This server stores your exact track.";
  return config.lastKnown > 0 ? "This server keeps your last position, but no track." : "This server stores no track.";
}
