package trackfile

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/kith-nearby/kith/cmd/internal/table"
)

// Mapping reads a column or property as if it had one of the known names.
type Mapping struct {
	name  string // in the file
	as    string
	field int
}

// ParseMappings reads items of the form FIELD=NAME, such as lat=y or speed_kmh=v.
func ParseMappings(items []string) (all []Mapping, err error) {
	for _, item := range items {
		as, name, _ := strings.Cut(item, "=")
		c, known := columnCalled(as)
		m := Mapping{strings.TrimSpace(name), strings.TrimSpace(as), c.field}
		switch {
		case m.name == "":
			return nil, errors.New("write FIELD=NAME for each column, such as lat=y,lng=x,time=when")
		case !known:
			return nil, fmt.Errorf("%q is not a field; use time, date, lat, lng, user, device, accuracy, altitude, speed, heading, battery, mock, outlier or valid, as in lat=NAME", m.as)
		case slices.ContainsFunc(all, func(other Mapping) bool { return other.field == m.field || other.matches(m.name) }):
			return nil, fmt.Errorf("%q repeats a field or a column; give each once", item)
		}
		all = append(all, m)
	}
	return all, nil
}

func (m Mapping) matches(title string) bool {
	name := table.Name(title)
	return title == m.name || name != "" && name == table.Name(m.name)
}

// rename returns the known name for title. It keeps the unit, time zone or order of a date that the
// title states, so that "v (km/h)" is not read as metres per second, nor AltitudeFeet as metres.
func (m Mapping) rename(title string) string {
	title = title[:min(len(title), maxValue)]
	if c, _ := columnCalled(m.as); c.factor != 0 && (m.field == fAccuracy || m.field == fAltitude) {
		return m.as // its own unit takes precedence
	}
	for _, qualifier := range slices.Concat(endings(title), m.qualifiers(title)) {
		if c, ok := columnCalled(m.as + " " + qualifier); ok && c.field == m.field {
			return m.as + " " + qualifier
		}
	}
	return m.as
}

// endings returns title, and its rest from each punctuation mark or space.
func endings(title string) (all []string) {
	for i, c := range title {
		if i == 0 || !unicode.IsLetter(c) && !unicode.IsDigit(c) {
			all = append(all, title[i:])
		}
	}
	return all
}

var (
	camelCase = regexp.MustCompile(`(\p{Ll})(\p{Lu})|(\p{Lu})(\p{Lu}\p{Ll})`)
	wordBreak = regexp.MustCompile(`[^\pL\d]+`)
)

// qualifiers returns the other parts of a title that may say how its values are read, the likeliest first.
func (m Mapping) qualifiers(title string) (all []string) {
	units := spellings[m.field].units
	if units == nil && m.field != fDate {
		return nil
	}
	spaced := camelCase.ReplaceAllString(title, "$1$3 $2$4")
	if fTS <= m.field && m.field <= fDate {
		for _, pattern := range [...]*regexp.Regexp{zoneInTitle, localInTitle, orderInTitle, clockInTitle} {
			// A match counts only as a whole word: "outcome" does not mean UTC.
			if at := pattern.FindStringIndex(spaced); at != nil && wordBreak.MatchString((spaced + " ")[at[1]:at[1]+1]) {
				all = append(all, spaced[at[0]:at[1]])
			}
		}
		if len(all) > 0 {
			return []string{strings.Join(all, " ")}
		}
	}
	all = endings(spaced)
	name := table.Name(title)
	for i := range name {
		// Without a word break, a short unit needs a known name before it: "aircraft" is not in feet.
		if _, known := byName[name[:i]]; units[name[i:]] != 0 && (known || m.field >= fAccuracy && len(name[i:]) > 2) {
			all = append(all, name[i:])
		}
	}
	words := wordBreak.Split(strings.ToLower(spaced), -1)
	for i := range words {
		for n := min(3, len(words)-i); n > 0 && m.field >= fAccuracy; n-- {
			if unit := strings.Join(words[i:i+n], ""); units[unit] != 0 && (len(unit) > 2 || unit == "ft") {
				all = append(all, unit)
			}
		}
	}
	return all
}

// replaces reports whether a column that is recognized by its own title competes with m.
func (m Mapping) replaces(title string) bool {
	c, ok := columnCalled(title)
	within := func(first, last int) bool { return first <= min(c.field, m.field) && max(c.field, m.field) <= last }
	return ok && (c.field == m.field || within(fTS, fTime) || within(fUser, fID))
}

// visible returns the titles as they are read: renamed by Options.Columns, and "" for those
// that it replaces or that are in Options.Ignore. Traccar's names get their units.
func (r *reader) visible(titles []string) []string {
	kept := slices.Clone(titles)
	for i, title := range titles {
		if slices.ContainsFunc(r.Ignore, func(ignored string) bool { return table.Name(ignored) == table.Name(title) }) {
			kept[i] = ""
		}
	}
	var present []Mapping
	for _, m := range r.Columns {
		if slices.ContainsFunc(kept, m.matches) {
			present = append(present, m)
		}
	}
	for i, title := range kept {
		if j := slices.IndexFunc(present, func(m Mapping) bool { return m.matches(title) }); j >= 0 {
			kept[i] = present[j].rename(title)
		} else if slices.ContainsFunc(present, func(m Mapping) bool { return m.replaces(title) }) {
			kept[i] = ""
		}
	}
	if isTraccar(titles) {
		r.renameForTraccar(titles, kept)
	}
	return kept
}

// noteMapped records which columns of Options.Columns exist.
func (r *reader) noteMapped(titles []string) {
	r.unmapped = slices.DeleteFunc(r.unmapped, func(m Mapping) bool { return slices.ContainsFunc(titles, m.matches) })
}

// checkMapped fails if Options.Columns names a column that has not occurred.
func (r *reader) checkMapped() error {
	if len(r.unmapped) == 0 {
		return nil
	}
	return fmt.Errorf("the input has no column or property named %q; correct --columns", r.unmapped[0].name)
}
