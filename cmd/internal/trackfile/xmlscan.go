package trackfile

import (
	"bufio"
	"bytes"
	"html"
	"iter"
	"regexp"
	"strings"
)

// xmlScanner splits XML into tags and text. Unlike encoding/xml, it accepts what programs paste
// into names and descriptions, such as a bare & or <, and it holds no text in memory.
type xmlScanner struct {
	in   *bufio.Reader
	line int
	tag  []byte
}

// tag is valid until the scanner reads on.
type tag struct {
	prefix, name string // the name is "" if it is invalid
	attributes   []byte
	start, end   bool // an empty element has both
}

var entity = regexp.MustCompile(`^&#?\w+;`)

// next returns the next tag, after it has passed the text before it, in pieces, to text.
func (s *xmlScanner) next(text func([]byte)) (tag, error) {
	for {
		if _, err := s.in.Peek(1); err != nil {
			return tag{}, err
		}
		plain, _ := s.in.Peek(s.in.Buffered())
		if end := bytes.IndexAny(plain, "<&"); end != 0 {
			if end > 0 {
				plain = plain[:end]
			}
			text(plain)
			s.skip(plain)
			continue
		}
		switch ahead, _ := s.in.Peek(12); { // a failure recurs
		case ahead[0] == '&' && entity.Match(ahead):
			reference := entity.Find(ahead)
			text([]byte(html.UnescapeString(string(reference))))
			s.skip(reference)
		case ahead[0] == '<' && len(ahead) > 1 && (ahead[1] == '/' || beginsName(ahead[1])):
			return s.readTag()
		case bytes.HasPrefix(ahead, []byte("<![CDATA[")):
			s.skip(ahead[:9])
			s.until("]]>", text)
		case bytes.HasPrefix(ahead, []byte("<!--")):
			s.until("-->", func([]byte) {})
		default: // also a declaration, which is text outside the root
			text(ahead[:1])
			s.skip(ahead[:1])
		}
	}
}

func beginsName(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' || c == '_' || c >= 0x80 }

func (s *xmlScanner) skip(peeked []byte) {
	s.line += bytes.Count(peeked, []byte("\n"))
	_, _ = s.in.Discard(len(peeked))
}

// until reads past end, or to the end of the file.
func (s *xmlScanner) until(end string, text func([]byte)) {
	for {
		if rest, err := s.in.Peek(len(end)); err != nil || string(rest) == end {
			s.skip(rest)
			return
		}
		piece, _ := s.in.Peek(s.in.Buffered())
		n := bytes.Index(piece, []byte(end))
		if n < 0 {
			n = len(piece) - len(end) + 1
		}
		text(piece[:n])
		s.skip(piece[:n])
	}
}

// readTag keeps the first maxTag bytes. A < ends a tag whose > or closing quote is missing.
func (s *xmlScanner) readTag() (tag, error) {
	_, _ = s.in.Discard(1)
	s.tag = s.tag[:0]
	var quote, last byte
	for {
		c, err := s.in.ReadByte()
		switch {
		case err != nil:
			return tag{}, err
		case c == '<':
			_ = s.in.UnreadByte()
			return parseTag(s.tag, false), nil
		case c == '>' && quote == 0:
			return parseTag(s.tag, last == '/'), nil
		case c <= ' ':
			if c == '\n' {
				s.line++
			}
			c = ' '
		case c == quote:
			quote = 0
		case quote == 0 && last == '=' && (c == '"' || c == '\''):
			quote = c
		}
		if c != ' ' {
			last = c
		}
		if len(s.tag) < maxTag {
			s.tag = append(s.tag, c)
		}
	}
}

func parseTag(text []byte, empty bool) tag {
	text, closing := bytes.CutPrefix(text, []byte("/"))
	if empty {
		text = bytes.TrimRight(text, "/ ")
	}
	name, attributes, _ := bytes.Cut(text, []byte(" "))
	t := tag{attributes: attributes, start: !closing, end: closing || empty}
	for _, c := range name {
		if !beginsName(c) && c != '-' && c != '.' && (c < '0' || c > ':') {
			return t
		}
	}
	t.name = string(name[:min(len(name), maxValue)])
	if prefix, local, found := strings.Cut(t.name, ":"); found {
		t.prefix, t.name = prefix, local
	}
	return t
}

// attribute returns a value by the local name, or "".
func (t tag) attribute(name string) string {
	for key, value := range t.allAttributes() {
		if key[strings.LastIndexByte(key, ':')+1:] == name {
			return strings.TrimSpace(html.UnescapeString(value))
		}
	}
	return ""
}

// allAttributes iterates over the names, with their prefixes, and the escaped values.
func (t tag) allAttributes() iter.Seq2[string, string] {
	return func(yield func(key, value string) bool) {
		for rest := string(t.attributes); ; {
			key, value, _ := strings.Cut(rest, "=")
			if value = strings.TrimLeft(value, " "); value == "" {
				return
			}
			if quote := value[:1]; quote != `"` && quote != "'" {
				value, rest, _ = strings.Cut(value, " ")
			} else if end := strings.Index(value[1:], quote); end >= 0 {
				value, rest = value[1:1+end], value[2+end:]
			} else {
				return
			}
			key = strings.TrimRight(key, " ")
			if !yield(key[strings.LastIndexByte(key, ' ')+1:], value) {
				return
			}
		}
	}
}
