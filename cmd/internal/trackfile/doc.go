// Package trackfile reads recorded positions for kith import history and kith replay: GPX, KML, KMZ, TCX, FIT,
// GeoJSON, CSV and the exports of Google, OwnTracks, Overland and Traccar, also with gzip and in folders and ZIP archives.
//
// Invariants:
//
//	TF1  Memory does not depend on the size of the file.
//	TF2  The device, seq and time of a row depend only on its own point: not on the format,
//	     the encoding or the order of the file. An import adds that order with SetRank.
//	TF3  The device of every row is Device, or begins with Device and a colon. Code that
//	     restores a live position from history looks for the device that reported it, and
//	     therefore never takes an imported row.
//	TF4  Errors say where the fault is and quote only names, never values, which may be positions.
//	TF5  Every column, property or element of a point that is not read, and every assumed time zone or
//	     unit of a speed or battery level, is in the Summary. FIT and Google's files have fixed fields.
//	TF6  Every file, track and point gives a row, or is counted in the Summary with the reason.
//	TF7  A fault costs only the point, track or file that has it, unless it casts doubt on the rest.
//	TF8  Text is UTF-8, or UTF-16 with a byte order mark. No row has a value that was read from
//	     invalid text.
package trackfile
