package trackfile

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// xmlFormat interprets the elements of a document, including its root. Each open is followed by its close.
type xmlFormat interface {
	open(tag)
	close(name string) error
}

// xmlReader is the state between two tags. Namespaces are ignored.
type xmlReader struct {
	*reader
	in     xmlScanner
	format xmlFormat
	path   []string // the open elements; during open and close, the last is the element itself
	text   []byte   // the start of the innermost element's text
	point  xmlPoint

	// stream receives the text of the innermost element instead, which may then have any length.
	stream   func([]byte)
	repaired bool
}

var (
	errCutXML   = damage{errors.New("the XML is malformed or cut off; export the file again")}
	errOtherXML = notATrack{errors.New("the file is XML but not GPX, KML or TCX; convert it to one of them")}

	// unclosedHTML are the elements of descriptions that need no end tag.
	unclosedHTML = []string{"br", "p", "img", "hr", "li", "tr", "td", "th", "dd", "dt", "col", "wbr", "meta", "input"}
	// neverNested are the elements that end an open one of the same name.
	neverNested = []string{"trkpt", "Trackpoint", "when", "coord", "Placemark", "wpt", "trk", "Activity", "gpx", "kml", "TrainingCenterDatabase"}
)

func (r *reader) readXML(text io.Reader) error {
	x := &xmlReader{reader: r, in: xmlScanner{in: bufio.NewReader(text), line: 1}}
	defer x.release()
	r.locate = func() string { return fmt.Sprint("line ", x.in.line) }
	err := x.readTags()
	if k, ok := x.format.(*kmlReader); ok && is[damage](err) {
		if err := k.salvage(); err != nil {
			return err
		}
	}
	if err != nil {
		return fmt.Errorf("line %d: %w", x.in.line, err)
	}
	return nil
}

func (x *xmlReader) readTags() error {
	for takeText := x.takeText; ; {
		t, err := x.in.next(takeText)
		switch {
		case err != nil && (len(x.path) > 0 || x.format == nil): // source keeps a failure to read
			return errCutXML
		case err != nil:
			return nil
		case t.name == "", x.isHTML(t):
			continue
		case t.start:
			err = x.enter(t)
		}
		if err == nil && t.end {
			err = x.leave(t.name)
		}
		if err != nil {
			return err
		}
	}
}

// isHTML reports whether a tag is one of unclosedHTML. In the extensions of GPX, hr is a heart rate.
func (x *xmlReader) isHTML(t tag) bool {
	named := slices.ContainsFunc(unclosedHTML, func(name string) bool { return strings.EqualFold(name, t.name) })
	return named && !(x.inPoint() && slices.Contains(x.path, "extensions"))
}

// takeText reads control characters as white space.
func (x *xmlReader) takeText(text []byte) {
	if x.stream != nil {
		x.stream(text)
		return
	}
	for _, c := range text {
		if len(x.text) == maxText {
			return
		}
		if c > ' ' || len(x.text) > 0 {
			x.text = append(x.text, max(c, ' '))
		}
	}
}

func (x *xmlReader) enter(t tag) error {
	if i := slices.Index(x.path, t.name); i >= 0 && slices.Contains(neverNested, t.name) {
		if err := x.unwind(i); err != nil {
			return err
		}
	}
	if x.path, x.text, x.stream = append(x.path, t.name), x.text[:0], nil; len(x.path) > maxDepth {
		return errDepth
	}
	if len(x.path) == 1 {
		if err := x.begin(t.name); err != nil {
			return err
		}
	}
	x.format.open(t)
	return nil
}

// leave closes the innermost element of a name. It ignores an end tag without one.
func (x *xmlReader) leave(name string) error {
	for i, open := range slices.Backward(x.path) {
		if open == name {
			if err := x.unwind(i + 1); err != nil {
				return err
			}
			return x.pop()
		}
	}
	x.noteRepair()
	return nil
}

// unwind closes the elements beyond a depth, which lack their end tags. Their text may be incomplete and is dropped.
func (x *xmlReader) unwind(depth int) error {
	for len(x.path) > depth {
		x.noteRepair()
		x.text, x.stream = x.text[:0], nil
		if err := x.pop(); err != nil {
			return err
		}
	}
	return nil
}

func (x *xmlReader) pop() error {
	last := len(x.path) - 1
	err := x.format.close(x.path[last])
	x.path, x.stream = x.path[:last], nil
	return err
}

func (x *xmlReader) noteRepair() {
	if !x.repaired {
		x.repaired = true
		x.noteAt(x.in.line, "the start and end tags do not match; the text of such elements is ignored")
	}
}

// begin chooses the format of a document. A file may have several, one after the other.
func (x *xmlReader) begin(root string) error {
	x.release()
	switch root {
	case "gpx":
		x.format = &gpxReader{xmlReader: x}
	case "kml", "Document", "Folder", "Placemark": // some programs omit the root
		x.format = &kmlReader{xmlReader: x}
	case "TrainingCenterDatabase":
		x.format = &tcxReader{xmlReader: x, earlier: x.tracks}
	default:
		if x.format != nil {
			return errCutXML
		}
		return errOtherXML
	}
	return nil
}

// release removes the temporary files of a track that was not read to its end.
func (x *xmlReader) release() {
	if k, ok := x.format.(*kmlReader); ok {
		k.arrays.release()
	}
}

// value returns the text of the element that is being closed.
func (x *xmlReader) value() string { return strings.TrimSpace(string(x.text)) }

// above returns the name of the current element's parent for 1, of its grandparent for 2, and so on.
func (x *xmlReader) above(levels int) string {
	if levels >= len(x.path) {
		return ""
	}
	return x.path[len(x.path)-1-levels]
}
