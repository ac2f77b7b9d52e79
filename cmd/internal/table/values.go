package table

import (
	"errors"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// Name reduces a column name to its letters and digits in lower case, so that
// "Accuracy (m)" equals "accuracy_m".
func Name(s string) string {
	return strings.Map(func(c rune) rune {
		if !unicode.IsLetter(c) && !unicode.IsDigit(c) {
			return -1
		}
		return unicode.ToLower(c)
	}, norm.NFKC.String(s))
}

// Missing reports whether s is empty or a usual marker of a missing value.
func Missing(s string) bool {
	switch strings.ToLower(s) {
	case "", "-", "na", "n/a", "#n/a", "nan", "null", "none", `\n`:
		return true
	}
	return false
}

// Errors of Number and Bool. They complete a sentence that begins with the column's name.
var (
	ErrNumber    = errors.New("is not a number; write it like -12.5")
	ErrThousands = errors.New("has a mark that could separate decimals or thousands; use one decimal mark in all columns and no thousands separator")
	ErrBool      = errors.New("is neither true nor false; write 1 or 0")
)

var (
	oneGroup = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}[.,]\d{3}$`)
	grouped  = regexp.MustCompile(`^([-+]?[1-9]\d{0,2}([., '])\d{3}(?:[., ']\d{3})*?)(?:([.,])(\d+))?$`)
	rounded  = regexp.MustCompile(`^\d(?:[.,](\d+))?[Ee]\+(\d\d)$`)
)

// Number reads a finite number with a decimal point or comma, and optional thousands
// separators. decimalComma says which mark the file uses: 1,234 or 1.234 with the other
// mark is ambiguous.
func Number(s string, decimalComma bool) (float64, error) {
	hasComma := strings.Contains(s, ",")
	if hasComma != decimalComma && oneGroup.MatchString(s) {
		return 0, ErrThousands
	}
	v, err := strconv.ParseFloat(strings.Replace(s, ",", ".", 1), 64)
	if err != nil {
		v, err = strconv.ParseFloat(ungroup(strings.ReplaceAll(norm.NFKC.String(s), "−", "-")), 64)
	}
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		return 0, ErrNumber
	}
	return v, nil
}

// ungroup removes thousands separators and makes the decimal mark a point.
func ungroup(s string) string {
	m := grouped.FindStringSubmatch(s)
	if m == nil || oneGroup.MatchString(s) || m[2] == m[3] && len(m[4]) != 3 {
		return strings.Replace(s, ",", ".", 1)
	}
	return strings.Replace(strings.ReplaceAll(s, m[2], ""), ",", ".", 1)
}

// Rounded reports whether s looks like a long integer whose last digits a spreadsheet
// has dropped, such as 4.91555E+11.
func Rounded(s string) bool {
	if !strings.Contains(s, "+") {
		return false
	}
	m := rounded.FindStringSubmatch(s)
	if m == nil {
		return false
	}
	exponent, _ := strconv.Atoi(m[2])
	return exponent > len(m[1])
}

// Bool reads a truth value; a missing one is false.
func Bool(s string) (bool, error) {
	switch strings.ToLower(s) {
	case "1", "1.0", "1,0", "true", "t", "yes", "y", "x", "wahr", "vrai":
		return true, nil
	case "0", "0.0", "0,0", "false", "f", "no", "n", "falsch", "faux":
		return false, nil
	}
	if Missing(s) {
		return false, nil
	}
	return false, ErrBool
}

var totalLabel = regexp.MustCompile(`^(?i:(?:grand )?totals?|sum|count):?$`)

// IsTotal reports whether s is the label of a spreadsheet's row of totals.
func IsTotal(s string) bool { return totalLabel.MatchString(s) }
