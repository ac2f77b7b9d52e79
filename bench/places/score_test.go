package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The sample is too small for the figures of make bench-places, so its limits are wider.
func TestKithAnnouncesStaysAndLittleElse(t *testing.T) {
	for _, a := range apps {
		people := 10
		if a.socket {
			people = 3
		}
		scores := run(a, 3, people)
		s := &scores[0]
		assert.GreaterOrEqual(t, s.share(), 92.0, a.name)
		assert.LessOrEqual(t, s.falsePer100Days(), 50.0, a.name)
		assert.LessOrEqual(t, s.medianDelay()/second, 5*minute/second, a.name)
		for i, baseline := range scores[1:] {
			assert.GreaterOrEqual(t, baseline.falsePer100Days(), s.falsePer100Days(), "%s, %s", a.name, rules[i+1].name)
		}
	}
}
