package trackfile

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// gpxFields are the elements in a track point, at any depth: GPX 1.0 has speed and course as
// children, and 1.1 leaves them to extensions. Namespaces are ignored.
var gpxFields = map[string]int{"time": fTime, "ele": fAltitude, "speed": fSpeed, "course": fHeading, "accuracy": fAccuracy}

// gpxReader is the state between two tokens.
type gpxReader struct {
	*reader
	depth      int
	pointDepth int // of the open track point; 0 = none
	point      point
	text       []byte // of the innermost element

	ofKith bool // the file is Kith's export, which names each track after its device
	device string
}

func (r *reader) readGPX(text io.Reader) error {
	limited := &budget{in: text, limit: maxToken, exceeded: errToken}
	in := xml.NewDecoder(limited)
	in.Entity = xml.HTMLEntity
	in.CharsetReader = func(_ string, text io.Reader) (io.Reader, error) { return text, nil } // already UTF-8
	g := gpxReader{reader: r}
	for {
		limited.renew()
		token, err := in.Token()
		switch {
		case err == io.EOF:
			return nil
		case err == nil:
			err = g.take(token)
		case !errors.Is(err, errToken):
			err = errors.New("the XML is malformed or cut off; export the file again")
		}
		if err != nil {
			line, _ := in.InputPos()
			return fmt.Errorf("line %d: %w", line, err)
		}
	}
}

func (g *gpxReader) take(token xml.Token) error {
	switch t := token.(type) {
	case xml.StartElement:
		return g.open(t)
	case xml.EndElement:
		return g.close(t.Name.Local)
	case xml.CharData:
		if len(g.text) < maxValue {
			g.text = append(g.text, t...)
		}
	}
	return nil
}

func (g *gpxReader) open(e xml.StartElement) error {
	g.depth, g.text = g.depth+1, g.text[:0]
	switch name := e.Name.Local; {
	case g.depth > maxDepth:
		return errDepth
	case g.depth == 1 && name != "gpx":
		return notATrack{errors.New("the file is XML but not GPX; convert KML, TCX and other formats to GPX first")}
	case g.depth == 1:
		g.ofKith = slices.Contains(e.Attr, xml.Attr{Name: xml.Name{Local: "creator"}, Value: "Kith"})
	case g.pointDepth > 0:
	case name == "wpt" || name == "rtept":
		g.count(&g.Waypoints)
	case name == "trkpt":
		g.pointDepth, g.point = g.depth, point{fDevice: g.device}
		for _, a := range e.Attr {
			switch a.Name.Local {
			case "lat":
				g.point[fLat] = strings.TrimSpace(a.Value)
			case "lon":
				g.point[fLng] = strings.TrimSpace(a.Value)
			}
		}
	}
	return nil
}

func (g *gpxReader) close(name string) error {
	depth := g.depth
	if g.depth--; depth == g.pointDepth {
		g.pointDepth = 0
		return g.add(g.point)
	}
	if g.ofKith && name == "name" && depth == 3 && g.pointDepth == 0 {
		g.device = strings.TrimSpace(string(g.text))
	}
	if f, ok := gpxFields[name]; ok && g.pointDepth > 0 && (g.point[f] == "" || depth == g.pointDepth+1) {
		g.point[f] = strings.TrimSpace(string(g.text))
	}
	return nil
}
