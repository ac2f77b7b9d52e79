package main

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// step is one request, message or command, and what must follow from it. Its texts may contain
// variables, such as {me}; see call.value.
type step struct {
	operation  string
	do         func(c *call, s step) (answer string)
	who        string // the user who acts; "" = the hub
	cursor     string // the field that leads to the next page; "" = one page
	isTimed    bool
	repeatable bool // it only reads, so it can wait for an effect
	frames     []expectedFrame
	checks     []func(c *call, answer string)
}

// expectedFrame is a frame that contains all of texts.
type expectedFrame struct {
	receivers func(c *call) []*socket
	texts     []string
}

// action is a step that the other constructors cannot express.
func action(operation string, f func(c *call)) step {
	return step{operation: operation, do: func(c *call, _ step) string { f(c); return "" }}
}

// timed marks the step that a row measures. The measurement includes the frames that it expects.
func timed(s step) step { s.isTimed = true; return s }

func (s step) by(user string) step { s.who = user; return s }

// pages follows the cursor in this field to the end of a listing.
func (s step) pages(field string) step { s.cursor = field; return s }

func (s step) checked(f func(c *call, answer string)) step {
	s.checks = append(s.checks[:len(s.checks):len(s.checks)], f)
	return s
}

func (s step) has(text string) step {
	return s.checked(func(c *call, answer string) {
		require(strings.Contains(answer, c.expand(text)), "%s: no %s in %s", s.operation, text, excerpt(answer))
	})
}

func (s step) lacks(text string) step {
	return s.checked(func(c *call, answer string) {
		require(!strings.Contains(answer, c.expand(text)), "%s: the answer still has %s", s.operation, text)
	})
}

// lists checks that text occurs at least once for each item of a dimension.
func (s step) lists(text string, dimension func(size) int) step {
	return s.checked(func(c *call, answer string) {
		got, want := strings.Count(answer, text), dimension(c.size)
		require(got >= want, "%s: %d of %d items in %s", s.operation, got, want, excerpt(answer))
	})
}

// saves sets a variable to the first group of a pattern. Of several matches, each call takes another.
func (s step) saves(variable, pattern string) step {
	return s.checked(func(c *call, answer string) {
		found := regexp.MustCompile(c.expand(pattern)).FindAllStringSubmatch(answer, -1)
		require(found != nil, "%s: no %s in %s", s.operation, variable, excerpt(answer))
		c.values[variable] = found[c.serial%len(found)][1]
	})
}

// field is the pattern for a string field of JSON.
func field(name string) string { return `"` + name + `":"([^"]+)"` }

func (s step) expecting(receivers func(*call) []*socket, texts []string) step {
	s.frames = append(s.frames[:len(s.frames):len(s.frames)], expectedFrame{receivers, texts})
	return s
}

// reaches waits until a user has received a frame with all these texts.
func (s step) reaches(user string, texts ...string) step {
	return s.expecting(func(c *call) []*socket { return []*socket{c.online(c.expand(user))} }, texts)
}

// reachesAll is reaches for everybody in the crowd.
func (s step) reachesAll(texts ...string) step {
	return s.expecting(func(c *call) []*socket { return c.crowd }, texts)
}

func (s step) user(c *call) string { return c.expand(cmp.Or(s.who, "{me}")) }

// prepare connects the receivers, and returns the part of the step that can be timed.
func (s step) prepare(c *call) (perform func() string) {
	var waits []*wait
	for _, f := range s.frames {
		texts := make([]string, len(f.texts))
		for i, text := range f.texts {
			texts[i] = c.expand(text)
		}
		for _, receiver := range f.receivers(c) {
			waits = append(waits, receiver.expect(texts...))
		}
	}
	return func() string {
		answer := s.do(c, s)
		for _, w := range waits {
			w.frame(c.ctx)
		}
		return answer
	}
}

func (s step) verify(c *call, answer string) {
	for _, f := range s.checks {
		f(c, answer)
	}
}

// run performs a step that is not timed.
func (s step) run(c *call) {
	const retries, pause = 10, 200 * time.Millisecond
	for left := retries; ; left-- {
		err := attempt(func() { s.verify(c, s.prepare(c)()) })
		if err == nil || !s.repeatable || left == 0 {
			check(err)
			return
		}
		time.Sleep(pause)
	}
}

func excerpt(text string) string {
	return fmt.Sprintf("%.200s", strings.Join(strings.Fields(text), " "))
}
