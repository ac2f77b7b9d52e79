package trackfile

import (
	"regexp"
	"strings"

	"github.com/kith-nearby/kith/cmd/internal/table"
)

// timeForms rewrite, in this order, what programs write by default into what timetext reads.
var timeForms = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	// Exif: 2024:03:01 10:00:00
	{regexp.MustCompile(`^(\d{4}):(\d\d):(\d\d) `), "$1-$2-$3 "},
	// Java and JavaScript name the zone after its offset: +01:00[Europe/Berlin], GMT+0100 (CET)
	{regexp.MustCompile(`(Z|[-+]\d\d:?\d\d) ?(?:\[.*\]|\(.*\))$`), "$1"},
	// HTTP, JavaScript and C begin with the day of the week.
	{regexp.MustCompile(`^(?i:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? `), ""},
	// Java and C end with the year: Mar 01 10:00:00 UTC 2024
	{regexp.MustCompile(`^([A-Za-z]{3} +\d\d?) (\d\d:.*) (\d{4})$`), "$1 $3 $2"},
}

func standardTime(text string) string {
	for _, form := range timeForms {
		text = form.pattern.ReplaceAllString(text, form.replacement)
	}
	return text
}

// dateWrapper is a time in the JSON of .NET. The number is in UTC, whatever offset follows it.
var dateWrapper = regexp.MustCompile(`^/Date\((\d+)(?:[-+]\d{4})?\)/$`)

func withoutDateWrapper(text string) string {
	if !strings.HasPrefix(text, "/") {
		return text
	}
	return dateWrapper.ReplaceAllString(text, "$1")
}

// exactSeconds matches a Unix time in a fine unit that has lost only digits below a second. Programs
// write one when they hold it as a floating-point number.
var exactSeconds = regexp.MustCompile(`^\d[.,]\d{9,}[Ee]\+1[58]$`)

func roundedTime(text string) bool { return table.Rounded(text) && !exactSeconds.MatchString(text) }
