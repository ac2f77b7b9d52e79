package trackfile

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
)

// lenient also keeps the decoder from remembering the names of an object.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// record is an element of one of the long arrays of a file. It is decoded whole, so the order
// of its keys does not matter.
type record interface{ addTo(*reader) error }

// recordTypes are the top-level arrays that are read.
var recordTypes = map[string]func() record{
	"features":         func() record { return new(feature) },
	"locations":        func() record { return &element{inBatch: true} },
	"timelineEdits":    func() record { return new(edit) },
	"data":             func() record { return new(message) },
	"fixes":            func() record { return new(message) },
	"timelineObjects":  func() record { return new(timelineObject) },
	"semanticSegments": func() record { return new(segment) },
	"rawSignals":       func() record { return new(rawSignal) },
}

// element belongs to an array that several programs write: the locations of Google, Overland
// and OwnTracks, or a file that is one array.
type element struct {
	message
	inBatch bool // see feature
}

func (e *element) addTo(r *reader) error {
	var all struct {
		location
		Geometry   jsontext.Value `json:"geometry"`
		Properties jsontext.Value `json:"properties"`
		StartTime  scalar         `json:"startTime"`
		Path       jsontext.Value `json:"timelinePath"`
	}
	err := json.Unmarshal(e.value, &all, lenient)
	var rec record
	switch {
	case err != nil:
		return errType
	case all.LatitudeE7 != "" || all.LatE7 != "":
		return all.addTo(r)
	case all.Geometry != nil || all.Properties != nil:
		rec = &feature{inBatch: e.inBatch}
	case all.Path != nil, all.StartTime != "" && !r.isMessage(e.members()):
		rec = new(segment)
	case cmp.Or(all.Timestamp, all.TimestampMs) != "" && !r.isMessage(e.members()):
		return r.add(point{})
	default:
		return e.message.addTo(r)
	}
	if json.Unmarshal(e.value, rec, lenient) != nil {
		return errType
	}
	return rec.addTo(r)
}

var errType = notATrack{errors.New("a value has an unexpected type; check that the file is GeoJSON or an export of Google, OwnTracks or Overland")}

// message is a value that is read if it is an OwnTracks message, or has a latitude like a row of a table.
type message struct {
	value jsontext.Value // valid until the decoder reads on
	from  owner          // set where only OwnTracks messages count
}

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (m *message) UnmarshalJSONFrom(in *jsontext.Decoder) (err error) {
	m.value, err = in.ReadValue()
	return err
}

func (m *message) addTo(r *reader) error {
	if all := m.members(); all["_type"] != nil || m.from == (owner{}) && r.isMessage(all) {
		return r.addMessage(all, m.from)
	}
	return nil
}

func (m *message) members() (all properties) {
	_ = json.Unmarshal(m.value, &all, lenient) // other values have no members
	return all
}

func (r *reader) isMessage(m properties) bool {
	if m["_type"] != nil || m["lat"] != nil || m["latitude"] != nil {
		return true
	}
	return slices.ContainsFunc(r.visible(slices.Collect(maps.Keys(m))), func(title string) bool {
		c, ok := byName[table.Name(title)]
		return ok && c.field == fLat
	})
}

type jsonReader struct {
	*reader
	in      jsontext.Decoder
	limited budget
}

// read reads one document or several.
func (j *jsonReader) read(text io.Reader) error {
	j.limited = budget{in: &shallowJSON{in: text}}
	j.in.Reset(&j.limited, lenient)
	for {
		token, err := j.token()
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case token.Kind() == '[':
			err = j.array("the array", func() record { return new(element) })
		case token.Kind() == '{':
			before := j.counted()
			if err = j.object(); err == nil {
				j.countIfEmpty(before)
			}
		default:
			err = j.fault(errType)
		}
		if err != nil {
			return err
		}
	}
}

// counted returns a number that grows with each point or record that is accounted for.
func (j *jsonReader) counted() int { return j.points + j.Messages.Count + j.records }

// countIfEmpty counts a record that has not changed the result of counted.
func (j *jsonReader) countIfEmpty(before int) {
	if j.counted() == before {
		j.records++
	}
}

func (j *jsonReader) token() (jsontext.Token, error) {
	j.limited.renew()
	token, err := j.in.ReadToken()
	return token, j.fault(err)
}

// object reads the rest of a top-level object.
func (j *jsonReader) object() error {
	var single feature
	scalars := properties{}
	for {
		token, err := j.token()
		if err != nil {
			return err
		}
		if token.Kind() == '}' {
			break
		}
		switch name, kind := token.String(), j.in.PeekKind(); {
		case recordTypes[name] != nil && kind == '[':
			if _, err = j.token(); err == nil {
				err = j.array(name, recordTypes[name])
			}
		case name == "geometry":
			err = j.decode(&single.Geometry)
		case name == "properties":
			single.Properties = nil
			err = j.decode(&single.Properties)
		case kind == '{':
			err = j.devicesOf(name)
		default:
			var v jsontext.Value
			if v, err = j.in.ReadValue(); len(name)+len(v) <= maxValue && len(scalars) < maxNames {
				scalars[name] = v.Clone()
			}
			err = j.fault(err)
		}
		if errors.Is(err, errType) {
			single.Geometry = nil
			j.reject(1, err)
		} else if err != nil {
			return err
		}
	}
	var err error
	if single.Geometry != nil {
		err = single.addTo(j.reader)
	} else if j.isMessage(scalars) {
		err = j.addMessage(scalars, owner{})
	}
	if err != nil {
		return fmt.Errorf("the object that ends at byte %d: %w", j.in.InputOffset(), err)
	}
	return nil
}

// devicesOf reads an object that may have an array of OwnTracks messages for each device of a
// user, as the Recorder's frontend exports them.
func (j *jsonReader) devicesOf(user string) error {
	_, err := j.token()
	for err == nil && j.in.PeekKind() != '}' {
		var token jsontext.Token
		if token, err = j.token(); err != nil {
			break
		}
		from := owner{user, token.String()}
		if j.in.PeekKind() != '[' {
			err = j.fault(j.in.SkipValue())
		} else if _, err = j.token(); err == nil {
			err = j.array(printable(from.device), func() record { return &message{from: from} })
		}
	}
	if err == nil {
		_, err = j.token()
	}
	return err
}

// array reads the rest of an array of records.
func (j *jsonReader) array(name string, newRecord func() record) error {
	n := 1
	j.locate = func() string { return fmt.Sprintf("item %d of %s", n, name) }
	defer func() { j.locate = nil }()
	for ; j.in.PeekKind() != ']'; n++ {
		rec, before := newRecord(), j.counted()
		err := j.decode(rec)
		if err == nil {
			err = rec.addTo(j.reader)
		}
		if errors.Is(err, errType) {
			j.reject(1, err)
		} else if err != nil {
			return fmt.Errorf("%s: %w", j.locate(), err)
		}
		j.countIfEmpty(before)
		j.limited.renew()
	}
	_, err := j.token()
	return err
}

// decode reads the next value. If a part of it has the wrong type, it skips the rest and returns errType.
func (j *jsonReader) decode(into any) error {
	depth := j.in.StackDepth()
	_, index := j.in.StackIndex(depth)
	err := json.UnmarshalDecode(&j.in, into)
	if !is[*json.SemanticError](err) || is[*jsontext.SyntacticError](err) || is[damage](err) {
		return j.fault(err)
	}
	for err = nil; err == nil && j.in.StackDepth() > depth; {
		_, err = j.in.ReadToken()
	}
	if _, now := j.in.StackIndex(depth); err == nil && now == index {
		err = j.in.SkipValue()
	}
	return cmp.Or[error](j.fault(err), errType)
}

// fault replaces an error of the decoder, which may quote the file. It keeps io.EOF between documents.
func (j *jsonReader) fault(err error) error {
	if err == nil || err == io.EOF && j.in.StackDepth() == 0 {
		return err
	}
	for _, limit := range []error{errRecord, errDepth} {
		if errors.Is(err, limit) {
			return limit
		}
	}
	offset := j.in.InputOffset()
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		offset = syntax.ByteOffset
	}
	return damage{fmt.Errorf("the JSON is malformed or cut off near byte %d; export the file again", offset)}
}

// scalar is the text of a string, number or boolean; exports from iOS quote their numbers.
// Other values are "".
type scalar string

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (s *scalar) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	v, err := in.ReadValue()
	*s = scalar(textOf(v))
	return err
}

func textOf(v jsontext.Value) string {
	switch v.Kind() {
	case '"':
		text, _ := jsontext.AppendUnquote(nil, v) // invalid UTF-8 is replaced
		return strings.TrimSpace(string(text))
	case '0', 't', 'f':
		return string(v)
	}
	return ""
}

// eachOf decodes the elements of an array one at a time: as a slice, an array of empty
// objects would take sixty times its size.
func eachOf[T any](r *reader, array jsontext.Value, do func(*T) error) error {
	in := jsontext.NewDecoder(bytes.NewBuffer(array), lenient)
	if token, err := in.ReadToken(); err != nil || token.Kind() != '[' {
		return nil // there is no path
	}
	for in.PeekKind() != ']' {
		var v T
		value, err := in.ReadValue()
		if err != nil {
			return errType
		}
		if json.Unmarshal(value, &v, lenient) != nil {
			r.reject(1, errors.New("a point of the path is not an object; check that the file is a Google Timeline export"))
		} else if err := do(&v); err != nil {
			return err
		}
	}
	return nil
}
