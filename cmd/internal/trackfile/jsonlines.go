package trackfile

import (
	"bufio"
	"bytes"
	"encoding/json/jsontext"
	"io"
)

// oneObjectPerLine reports whether most of the first lines are whole objects, which they cannot be in a single document.
func oneObjectPerLine(start []byte) bool {
	lines, objects := 0, 0
	for line := range bytes.Lines(start) {
		if line = bytes.TrimSpace(line); len(line) == 0 {
			continue
		}
		if lines++; line[0] == '{' && jsontext.Value(line).IsValid(lenient) {
			objects++
		}
		if lines == 20 {
			break
		}
	}
	return objects > 1 && 2*objects > lines
}

// readJSONLines reads each line by itself, so that a malformed one does not affect the next.
func (r *reader) readJSONLines(in *bufio.Reader, firstLine int) error {
	j := &jsonReader{reader: r}
	for r.line = firstLine; ; r.line++ {
		if _, err := in.Peek(1); err != nil {
			return nil // source keeps a failure to read
		}
		line := &lineReader{in: in}
		if err := j.read(line); is[damage](err) {
			r.reject(1, err)
			_, _ = io.Copy(io.Discard, line)
		} else if err != nil {
			return r.atLine(err)
		}
	}
}

// lineReader ends at a line break, which it consumes.
type lineReader struct {
	in    *bufio.Reader
	ended bool
}

func (l *lineReader) Read(p []byte) (int, error) {
	if l.ended {
		return 0, io.EOF
	}
	if _, err := l.in.Peek(1); err != nil {
		return 0, err
	}
	text, _ := l.in.Peek(min(len(p), l.in.Buffered()))
	if end := bytes.IndexByte(text, '\n'); end >= 0 {
		text, l.ended = text[:end+1], true
	}
	return l.in.Read(p[:len(text)])
}
