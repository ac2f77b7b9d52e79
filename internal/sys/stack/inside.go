package stack

import (
	"path"
	"runtime/pprof"
	"slices"
	"strings"
)

// mostStacks is how many different stacks Inside returns at most.
const mostStacks = 3

// Inside returns the stacks of the goroutines that are inside one of these functions, down to that
// function. They have the form of OfPanic, and " | " between them.
func Inside(functions ...string) string {
	// Unlike runtime.Stack, the profile has no arguments, and does not stop the program for long.
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // a Builder does not fail
	var all []string
	for record := range strings.SplitSeq(profile.String(), "\n\n") {
		if frames, ok := downTo(record, functions); ok && len(all) < mostStacks {
			all = append(all, frames)
		}
	}
	return strings.Join(all, " | ")
}

// downTo reads the frames of a record, which are lines of "# address function+offset file:line".
func downTo(record string, functions []string) (_ string, found bool) {
	var frames []string
	for line := range strings.Lines(record) {
		fields := strings.Fields(line)
		if len(fields) < 4 || fields[0] != "#" {
			continue
		}
		function, _, _ := strings.Cut(fields[2], "+0x")
		if slices.ContainsFunc(functions, func(f string) bool { return strings.HasSuffix(function, f) }) {
			return strings.Join(frames[:min(len(frames), most)], " "), true
		}
		_, number, _ := strings.Cut(path.Base(fields[len(fields)-1]), ":")
		frames = append(frames, function+":"+number)
	}
	return "", false
}
