package trackfile

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
)

var (
	// recordingStart matches a .rec file of the OwnTracks Recorder. Each line has a time, a
	// subtopic and a message, which need not be JSON.
	recordingStart = regexp.MustCompile(`^\d{4}-\d\d-\d\dT[\d:]{8}Z[ \t](?:(?s:.*)\n\S+[ \t])?[ \t]*\S+[ \t]+\{`)
	// recorderPath is where the Recorder keeps the file: rec/USER/DEVICE/2026-01.rec.
	recorderPath = regexp.MustCompile(`(?:^|/)(rec/)?([^/]+)/([^/]*[^/\d][^/]*)/\d{4}-\d\d\.rec(?:\.gz)?$`)
)

// owner is the person and the device that the surroundings of a message name.
type owner struct{ user, device string }

// ownerOf reads the path of a recording. Without the folder rec, only folders within the input count.
func ownerOf(f *file) owner {
	if m := recorderPath.FindStringSubmatch(f.path); m != nil && (m[1] != "" || strings.Count(f.name, "/") >= 2) {
		return owner{m[2], m[3]}
	}
	return owner{}
}

func (r *reader) readRecording(text io.Reader) error {
	lines, from := bufio.NewScanner(text), ownerOf(r.file)
	lines.Buffer(nil, table.MaxRow)
	for r.line = 1; lines.Scan(); r.line++ {
		line := lines.Bytes()
		head, _, isJSON := bytes.Cut(line, []byte("{"))
		words := strings.Fields(string(head))
		var message properties
		var err error
		switch {
		case len(words) == 0 && !isJSON:
		case isJSON && json.Unmarshal(line[len(head):], &message, lenient) == nil:
			err = r.addMessage(message, from)
		case slices.Contains(words, "*") && isJSON: // the subtopic of locations
			r.reject(1, errors.New("the JSON is malformed or cut off"))
		default:
			r.count(&r.Messages)
		}
		if err != nil {
			return r.atLine(err)
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return damage{fmt.Errorf("line %d is longer than the limit of 1 MiB; remove it", r.line)}
	}
	return lines.Err()
}

// addMessage adds an OwnTracks message, or another object whose properties are named like columns.
func (r *reader) addMessage(m properties, from owner) error {
	kind, topic, tid := strings.ToLower(textOf(m["_type"])), textOf(m["topic"]), textOf(m["tid"])
	if kind != "" && kind != "location" {
		r.count(&r.Messages)
		return nil
	}
	if kind == "location" {
		for _, name := range [...]string{"_type", "topic", "tid", "t"} { // t is the trigger
			delete(m, name)
		}
	}
	l, p := r.pointOf(m)
	if parts := strings.Split(topic, "/"); len(parts) >= 3 { // owntracks/USER/DEVICE
		from = owner{cmp.Or(from.user, parts[len(parts)-2]), cmp.Or(from.device, parts[len(parts)-1])}
	}
	// The Recorder writes the names of a topic in lower case and with hyphens for spaces.
	recorded := func(name string) string { return strings.ReplaceAll(strings.ToLower(name), " ", "-") }
	p[fUser], p[fDevice] = cmp.Or(p[fUser], recorded(from.user)), cmp.Or(p[fDevice], recorded(from.device), tid)
	return r.addIn(l, p)
}
