// Package trackfile reads recorded positions from GPX, GeoJSON, CSV and Google Timeline files.
//
// Invariants:
//
//	TF1  Memory does not depend on the size of the file.
//	TF2  The device, seq and time of a row depend only on its own point: not on the format,
//	     the encoding or the order of the file.
//	TF3  The device of every row is Device, or begins with Device and a colon. Code that
//	     restores a live position from history looks for the device that reported it, and
//	     therefore never takes an imported row.
//	TF4  Errors say where the fault is and never quote the file, which holds positions.
package trackfile
