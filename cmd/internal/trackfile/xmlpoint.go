package trackfile

import "strings"

// xmlPoint collects a track point of GPX or TCX. Its elements, at any depth, are read like the
// columns of a table: both formats leave most measurements to extensions.
type xmlPoint struct {
	depth  int // of the point's element; 0 = none is open
	values point
	ranks  [fields]int    // of the elements that the values are from
	names  [fields]string // likewise
	leaf   bool           // the open element has had no child

	layout  *layout
	columns map[string]column // by the names of elements; at most maxNames
}

// These offset a column's rank. What the format itself defines is preferred to an extension.
const (
	attributeRank = 2 * mappedRank
	mappedRank    = -1000
	nestedRank    = 100
)

// beginPoint starts the point whose element has just been opened.
func (x *xmlReader) beginPoint(known point) {
	p := &x.point
	if p.layout == nil {
		p.layout, p.columns = nativeLayout(), map[string]column{}
	}
	p.depth, p.values = len(x.path), known
	p.ranks = [fields]int{fLat: attributeRank, fLng: attributeRank}
}

func (x *xmlReader) inPoint() bool { return x.point.depth > 0 }

// openInPoint reports attributes instead of reading them: programs write the same one in different units.
func (x *xmlReader) openInPoint(e tag) {
	x.point.leaf = true
	for key := range e.allAttributes() {
		if !strings.HasPrefix(key, "xmlns") && !strings.HasPrefix(key, "xsi:") {
			x.Ignored.add(printable(e.name + " " + key))
		}
	}
}

// closeInPoint takes the value of an element, or adds the point at the end of its own.
func (x *xmlReader) closeInPoint(name string) error {
	p := &x.point
	if len(x.path) == p.depth {
		p.depth = 0
		return x.addIn(p.layout, p.values)
	}
	value, leaf := x.value(), p.leaf
	p.leaf = false
	if !leaf || value == "" {
		return nil
	}
	if name == "Value" { // as in HeartRateBpm
		name = x.above(1)
	}
	x.takeElement(name, value)
	return nil
}

func (x *xmlReader) takeElement(name, value string) {
	p, c := &x.point, x.elementColumn(name)
	if c.at < 0 {
		return
	}
	rank := c.rank
	if len(x.path) > p.depth+1 {
		rank += nestedRank
	}
	if p.values[c.field] != "" {
		if rank >= p.ranks[c.field] {
			x.Ignored.add(printable(name))
			return
		}
		x.Ignored.add(printable(p.names[c.field]))
	}
	p.values[c.field], p.ranks[c.field], p.names[c.field] = value, rank, name
	if p.layout.of[c.field].title != c.title { // otherwise it remembers a warning
		p.layout.of[c.field] = c
	}
}

// elementColumn interprets the name of an element. If it is not read, at is -1 and the name is reported.
func (x *xmlReader) elementColumn(name string) column {
	c, cached := x.point.columns[name]
	if cached {
		return c
	}
	x.noteMapped([]string{name})
	title := x.visible([]string{name})[0]
	c, known := columnCalled(title)
	if title != name {
		c.rank += mappedRank
	}
	switch {
	case known && fTS <= c.field && c.field <= fTime:
		c.field = fTime
		if !strings.EqualFold(name, "time") {
			c.rank += nestedRank
		}
	case known && c.field == fSpeed && c.factor == 0:
		c.factor = 1 // both formats use metres per second
	case known && (c.field <= fLng || c.field >= fAccuracy):
	default: // also a person or a device, which the track determines
		c.at = -1
		x.Ignored.add(printable(name))
	}
	if len(x.point.columns) < maxNames {
		x.point.columns[name] = c
	}
	return c
}
