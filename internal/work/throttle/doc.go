// Package throttle limits repeated log lines to one per second for each subject.
package throttle
