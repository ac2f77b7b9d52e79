package cli

import (
	"strings"

	"rsc.io/qr"
)

// qrText draws a link as a QR code with two modules per character cell, or returns "" if the
// link is too long. The blocks are the light modules, which suits a dark background; with
// colour, the code is white on black in any theme.
func qrText(link string, colour bool) string {
	code, err := qr.Encode(link, qr.L)
	if err != nil {
		return ""
	}
	const quietZone = 4
	blocks := map[[2]bool]rune{{false, false}: '█', {false, true}: '▀', {true, false}: '▄', {true, true}: ' '}
	before, after := "", "\n"
	if colour {
		before, after = "\x1b[38;5;231;48;5;16m", "\x1b[0m\n"
	}
	var b strings.Builder
	for y := -quietZone; y < code.Size+quietZone; y += 2 {
		b.WriteString(before)
		for x := -quietZone; x < code.Size+quietZone; x++ {
			b.WriteRune(blocks[[2]bool{code.Black(x, y), code.Black(x, y+1)}])
		}
		b.WriteString(after)
	}
	return b.String()
}
