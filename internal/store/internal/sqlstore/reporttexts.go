package sqlstore

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/store"
)

const (
	reportedMessages = 2 * greeting.MaxMessages // in one report
	reportedReasons  = 2000                     // characters of all reasons in one report
	reasonSeparator  = " | "
)

// partyTexts is the column report_party.texts: all that one user has contributed to a report.
type partyTexts struct {
	Reason, Name, Card, Text, Earlier string                   `json:",omitempty"`
	Messages                          map[int]greeting.Message `json:",omitempty"` // by their place among those of both
}

// reportTexts are the texts of the reporter, and then those of the reported user.
type reportTexts [2]partyTexts

func decodeReportTexts(stored [2]string) (texts reportTexts, err error) {
	for i := range texts {
		if json.Unmarshal([]byte(stored[i]), &texts[i]) != nil { // the decoder's error may quote a text
			return texts, errors.New("store: the texts of a report are malformed")
		}
	}
	return texts, nil
}

// messages returns the messages of both, oldest first. Mine marks those of the reporter.
func (t *reportTexts) messages() (all []greeting.Message) {
	byPlace := map[int]greeting.Message{}
	for i := range t {
		for place, m := range t[i].Messages {
			byPlace[place] = greeting.Message{Mine: i == 0, Text: m.Text, TS: m.TS}
		}
	}
	for _, place := range slices.Sorted(maps.Keys(byPlace)) {
		all = append(all, byPlace[place])
	}
	return all
}

// add adds what is new in a report, while it fits. It replaces nothing, so that later messages cannot push evidence out.
func (t *reportTexts) add(e *store.StrangerEvent, messages []greeting.Message) {
	t.addReason(e.Reason)
	t.addMessages(messages)
	reported := &t[1]
	reported.Text = cmp.Or(reported.Text, e.Text)
	if hasProfile := reported.Name+reported.Card+reported.Earlier != ""; !hasProfile {
		reported.Name, reported.Card, reported.Earlier = e.Name, e.Card, e.Earlier
	}
}

func (t *reportTexts) addReason(reason string) {
	stored := t[0].Reason
	if stored == "" {
		t[0].Reason = reason
		return
	}
	repeated := strings.Contains(reasonSeparator+stored+reasonSeparator, reasonSeparator+reason+reasonSeparator)
	if reason == "" || repeated {
		return
	}
	if joined := stored + reasonSeparator + reason; utf8.RuneCountInString(joined) <= reportedReasons {
		t[0].Reason = joined
	}
}

func (t *reportTexts) addMessages(messages []greeting.Message) {
	all := t.messages()
	stored := map[greeting.Message]int{} // an author can send one text twice within a millisecond
	for _, m := range all {
		stored[m]++
	}
	for _, m := range messages {
		m.Key = ""
		if stored[m] > 0 {
			stored[m]--
		} else if len(all) < reportedMessages {
			all = append(all, m)
		}
	}
	slices.SortStableFunc(all, func(a, b greeting.Message) int { return cmp.Compare(a.TS, b.TS) })
	t[0].Messages, t[1].Messages = map[int]greeting.Message{}, map[int]greeting.Message{}
	for place, m := range all {
		t[bit(!m.Mine)].Messages[place] = greeting.Message{Text: m.Text, TS: m.TS}
	}
}
