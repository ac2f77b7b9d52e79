package trackfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// lenient also keeps the decoder from remembering the names of an object.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// record is an element of one of the long arrays of a file. It is decoded whole, so the order
// of its keys does not matter.
type record interface{ addTo(*reader) error }

// recordTypes are the top-level arrays that are read.
var recordTypes = map[string]func() record{
	"features":         func() record { return new(feature) },
	"locations":        func() record { return new(location) },
	"timelineObjects":  func() record { return new(timelineObject) },
	"semanticSegments": func() record { return new(segment) },
	"rawSignals":       func() record { return new(rawSignal) },
}

// element belongs to a file that is one array: an export from iOS, or a list of features.
type element struct {
	segment
	feature
}

func (e *element) addTo(r *reader) error {
	if e.Geometry != nil {
		return e.feature.addTo(r)
	}
	return e.segment.addTo(r)
}

type jsonReader struct {
	*reader
	in      *jsontext.Decoder
	limited *budget
}

// readJSON reads one document or several, as in newline-delimited GeoJSON.
func (r *reader) readJSON(text io.Reader) error {
	limited := &budget{in: &shallowJSON{in: text}, limit: maxRecord, exceeded: errRecord}
	j := jsonReader{r, jsontext.NewDecoder(limited, lenient), limited}
	for {
		token, err := j.token()
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return j.fault(err)
		case token.Kind() == '[':
			err = j.array("the array", func() record { return new(element) })
		case token.Kind() == '{':
			err = j.object()
		default:
			err = j.fault(nil)
		}
		if err != nil {
			return err
		}
	}
}

func (j *jsonReader) token() (jsontext.Token, error) {
	j.limited.renew()
	return j.in.ReadToken()
}

// object reads the rest of a top-level object.
func (j *jsonReader) object() error {
	var single feature
	for {
		token, err := j.token()
		if err != nil {
			return j.fault(err)
		}
		if token.Kind() == '}' {
			break
		}
		switch name := token.String(); {
		case recordTypes[name] != nil && j.in.PeekKind() == '[':
			if _, err = j.token(); err == nil {
				if err := j.array(name, recordTypes[name]); err != nil {
					return err
				}
			}
		case name == "geometry":
			err = json.UnmarshalDecode(j.in, &single.Geometry)
		case name == "properties":
			single.Properties = nil
			err = json.UnmarshalDecode(j.in, &single.Properties)
		default:
			err = j.in.SkipValue()
		}
		if err != nil {
			return j.fault(err)
		}
	}
	if single.Geometry == nil {
		return nil
	}
	if err := single.addTo(j.reader); err != nil {
		return fmt.Errorf("the feature that ends at byte %d: %w", j.in.InputOffset(), err)
	}
	return nil
}

// array reads the rest of an array of records.
func (j *jsonReader) array(name string, newRecord func() record) error {
	for n := 1; j.in.PeekKind() != ']'; n++ {
		rec := newRecord()
		err := json.UnmarshalDecode(j.in, rec)
		if err != nil {
			err = j.fault(err)
		} else {
			err = rec.addTo(j.reader)
		}
		if err != nil {
			return fmt.Errorf("item %d of %s: %w", n, name, err)
		}
		j.limited.renew()
	}
	if _, err := j.token(); err != nil {
		return j.fault(err)
	}
	return nil
}

// fault replaces an error of the decoder, which may quote the file.
func (j *jsonReader) fault(err error) error {
	for _, limit := range []error{errRecord, errDepth} {
		if errors.Is(err, limit) {
			return limit
		}
	}
	offset := j.in.InputOffset()
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		offset = syntax.ByteOffset
	} else if _, ok := errors.AsType[*json.SemanticError](err); ok {
		return fmt.Errorf("the value near byte %d has an unexpected type; check that the file is GeoJSON or a Google Timeline export", offset)
	}
	return fmt.Errorf("the JSON is malformed or cut off near byte %d; export the file again", offset)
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
func eachOf[T any](array jsontext.Value, do func(*T) error) error {
	in := jsontext.NewDecoder(bytes.NewBuffer(array), lenient)
	if token, err := in.ReadToken(); err != nil || token.Kind() != '[' {
		return nil // there is no path
	}
	for in.PeekKind() != ']' {
		var v T
		if json.UnmarshalDecode(in, &v) != nil {
			return errors.New("a point of the path is not an object; check that the file is a Google Timeline export")
		}
		if err := do(&v); err != nil {
			return err
		}
	}
	return nil
}
