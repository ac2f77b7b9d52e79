package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// call is one run of a row's steps.
type call struct {
	*world
	ctx    context.Context // ends at the call's timeout
	serial int             // unique in the world
	values map[string]string
	visits []*socket // they close at the end of the call
}

var variable = regexp.MustCompile(`\{[a-z_]+\}`)

// expand replaces the variables in text. Each keeps its value throughout the call.
func (c *call) expand(text string) string {
	return variable.ReplaceAllStringFunc(text, func(braced string) string {
		name := strings.Trim(braced, "{}")
		if _, ok := c.values[name]; !ok {
			c.values[name] = c.value(name)
		}
		return c.values[name]
	})
}

func (c *call) value(name string) string {
	switch name {
	case "id": // for something new
		return fmt.Sprintf("new%dx", c.serial)
	case "other", "third": // users who are not the hub's friends
		c.extrasUsed++
		return extra(c.extrasUsed % extras)
	case "friend": // one who is online
		return resident(c.serial % c.size.crowd())
	case "friends":
		return quotedResidents(c.size.friends())
	case "thousand":
		return quotedResidents(min(1000, c.size.users()))
	case "token":
		return c.token(c.values["me"])
	case "fix":
		return c.nextFix(c.values["me"])
	case "backlog":
		return c.backlog(c.values["me"])
	case "lat":
		return fmt.Sprintf("%.4f", latitudeAt(c.serial))
	case "lng":
		return fmt.Sprint(homeLng)
	case "second": // apps have times in seconds, and the store drops a second fix with the same time
		c.appSecond = max(c.appSecond+1, time.Now().Unix()-50)
		return strconv.FormatInt(c.appSecond, 10)
	case "time":
		return time.Unix(must(strconv.ParseInt(c.expand("{second}"), 10, 64)), 0).UTC().Format(time.RFC3339)
	}
	value, ok := c.shared[name]
	require(ok, "the variable %s is not set", name)
	return value
}

func quotedResidents(n int) string {
	all := make([]string, n)
	for i := range all {
		all[i] = strconv.Quote(resident(i))
	}
	return strings.Join(all, ",")
}

// latitudeAt walks to and fro in steps of 22 m.
func latitudeAt(step int) float64 {
	const turn = 4
	phase := step % (2 * turn)
	return homeLat + 0.0002*float64(min(phase, 2*turn-phase))
}

// nextSeq reserves n sequence numbers of a user's phone, and returns the last.
func (w *world) nextSeq(user string, n int) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seqs[user] += n
	return w.seqs[user]
}

// nextFix returns the fields of a fix that moves the user.
func (w *world) nextFix(user string) string {
	seq := w.nextSeq(user, 1)
	return fixFields(seq, time.Now())
}

func fixFields(seq int, at time.Time) string {
	return fmt.Sprintf(`"seq":%d,"lat":%.4f,"lng":%v,"ts":%d,"acc":5,"speed":5`, seq, latitudeAt(seq), homeLng, at.UnixMilli())
}

// backlog returns the fixes of a phone that has been offline, without the brackets of their array.
func (w *world) backlog(user string) string {
	const n = 501 // not a whole number of walks, so that the last one moves the user
	last, now := w.nextSeq(user, n), time.Now()
	all := make([]string, n)
	for i := range all {
		age := n - 1 - i
		all[i] = "{" + fixFields(last-age, now.Add(-time.Duration(age)*time.Second)) + "}"
	}
	return strings.Join(all, ",")
}
